import { registerHooks } from "node:module";

/**
 * From now on imports of a module of the product get `replacement`, which alone reaches the original. Replacements
 * of one module wrap each other: the one that was registered first is the outermost.
 * @param file  from the root of the checkout.
 */
export function replaceModule(file: string, replacement: URL): void {
  const target = new URL(`../../${file}`, import.meta.url).href;
  const place = replacements.push(replacement.href) - 1;
  registerHooks({
    resolve(specifier, context, nextResolve) {
      const resolved = nextResolve(specifier, context);
      const isWanted = resolved.url === target && !replacements.includes(context.parentURL ?? "", place);
      return isWanted ? { ...resolved, url: replacement.href } : resolved;
    },
  });
}

const replacements: string[] = [];
