import { enableCompileCache, flushCompileCache } from "node:module";
import { tmpdir } from "node:os";
import path from "node:path";

// The image is read-only, but /tmp is not. Enable the cache before any other Tidemark module is compiled, so that a
// crashed container restarts quickly.
enableCompileCache(path.join(tmpdir(), "node-compile-cache"));
const { runPod } = await import("./process/pod-process.ts");
await runPod(process.env, {
  settings: process.env["TIDEMARK_SETTINGS"] ?? "/etc/tidemark",
  token: process.env["TIDEMARK_TOKEN"] ?? "/etc/tidemark-token",
  tls: process.env["TIDEMARK_TLS"] ?? "/etc/tidemark-tls",
  listenerTls: process.env["TIDEMARK_LISTENER_TLS"] ?? "/etc/tidemark-listener-tls",
  data: process.env["TIDEMARK_DATA"] ?? "/var/lib/tidemark",
});
flushCompileCache();
