import { replaceModule } from "../replace-module.ts";
import { type Plant, plants } from "./plants.ts";

/** Plants a bug: from now on one module of the product is replaced by one that differs from it in one function. */
export function plant(name: string): Plant {
  const planted = plants.find((one) => one.name === name);
  if (planted === undefined) {
    throw new Error(`no plant ${name}; there are ${plants.map((one) => one.name).join(", ")}`);
  }
  replaceModule(planted.replaces, new URL(`./${planted.name}.ts`, import.meta.url));
  return planted;
}
