import { run, tryRun } from "./shell.ts";

/** Installs Debian's etcd, for the tests that need only an API server. Its service is not used. */
export async function installPackages(say: (line: string) => void): Promise<void> {
  if ((await tryRun("etcd", ["--version"])) !== null) return;
  say("installing the Debian package etcd-server");
  const environment = { DEBIAN_FRONTEND: "noninteractive" };
  await run("apt-get", ["update", "--quiet"], { environment, timeoutMs: 180_000 });
  const args = ["install", "--yes", "--quiet", "--no-install-recommends", "etcd-server"];
  await run("apt-get", args, { environment, timeoutMs: 600_000 });
}
