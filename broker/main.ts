import { enableCompileCache, flushCompileCache } from "node:module";

// Enable the cache before any other Tidemark module is compiled, so that a crashed broker restarts quickly.
enableCompileCache();
const { runBroker } = await import("./process/local-process.ts");
await runBroker(process.argv.slice(2));
// Node writes the cache only on a clean exit. Without this flush, a killed broker would restart without a cache.
flushCompileCache();
