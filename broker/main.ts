import { enableCompileCache, flushCompileCache } from "node:module";

// This comes before any other module of ours is compiled: a broker that crashed must start again fast.
enableCompileCache();
const { runBroker } = await import("./process/local-process.ts");
await runBroker(process.argv.slice(2));
// Without this, Node writes the cache only when the process ends cleanly, and a killed broker starts slowly again.
flushCompileCache();
