import { existsSync, renameSync, rmSync } from "node:fs";
import path from "node:path";
import { run, tryRun } from "./shell.ts";

// 1.34 is the last minor whose kubelet runs on cgroup v1 when told to, and on containerd 1.6, which Debian 12 has.
const PACKAGES = ["kubernetes-server=1.34.3", "kubernetes-client=1.34.3", "kubernetes-helm=3.18.5", "coredns=1.8.4"];
const LIMIT_MS = 5 * 60_000;

/** Installs Kubernetes, CoreDNS and Helm from conda-forge: seconds. False where that is not to be had. */
export async function installFromConda(
  folder: string,
  say: (line: string) => void,
  packages: readonly string[] = PACKAGES,
): Promise<boolean> {
  if (existsSync(path.join(folder, "conda-meta"))) return true;
  if ((await tryRun("micromamba", ["--version"])) === null) return false;
  const fresh = `${folder}.${process.pid}.new`;
  const channels = ["--channel", "conda-forge", "--override-channels"];
  try {
    await run("micromamba", ["create", "--yes", "--quiet", "--prefix", fresh, ...channels, ...packages], {
      timeoutMs: LIMIT_MS,
    });
  } catch (error) {
    rmSync(fresh, { recursive: true, force: true });
    say(`conda-forge does not serve Kubernetes here (${Error.isError(error) ? error.message : String(error)})`);
    return false;
  }
  rmSync(folder, { recursive: true, force: true });
  renameSync(fresh, folder);
  say(`installed from conda-forge: ${packages.join(", ")}`);
  return true;
}
