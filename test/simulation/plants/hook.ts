import { replaceModule } from "../replace-module.ts";
import type { InjectedBug } from "./injected-bug.ts";
import { injectedBugs } from "./plants.ts";

/** Plants a bug: from now on one module of the product is replaced by one that differs from it in one function. */
export function injectBug(name: string): InjectedBug {
  const injected = injectedBugs.find((one) => one.name === name);
  if (injected === undefined) {
    throw new Error(`no plant ${name}; there are ${injectedBugs.map((one) => one.name).join(", ")}`);
  }
  for (const part of [injected, injected.also ?? []].flat()) {
    replaceModule(part.replaces, new URL(`./${part.name}.ts`, import.meta.url));
  }
  return injected;
}
