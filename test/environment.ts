import { setFlagsFromString } from "node:v8";
import { runInContext } from "node:vm";
import { TestEnvironment } from "jest-environment-node";

/**
 * V8's compilation cache and its retained maps (hidden classes) would each keep the sandboxes of finished test files
 * alive: a gigabyte in each worker, which every full garbage collection then traverses. Without them the heap is small,
 * and may grow further between collections.
 */
const V8_FLAGS = "--no-compilation-cache --retain-maps-for-n-gc=0 --heap-growing-percent=300";

/** Globals that loops use and that no test replaces. */
const HOT_GLOBALS =
  "Array, ArrayBuffer, BigInt, Buffer, DataView, Error, Float64Array, Int32Array, JSON, Map, Math, Number, Object, " +
  "Promise, Reflect, RegExp, Set, String, Symbol, Uint32Array, Uint8Array, WeakMap";

/**
 * Jest's sandbox answers each use of a global through a proxy, which V8 cannot optimise. Constants of the same names
 * are found before the proxy is asked.
 */
export default class Environment extends TestEnvironment {
  override async setup(): Promise<void> {
    setFlagsFromString(V8_FLAGS);
    await super.setup();
    if (this.context !== null) runInContext(`const { ${HOT_GLOBALS} } = globalThis;`, this.context);
  }
}
