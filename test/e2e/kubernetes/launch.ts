import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { root } from "../../harness/root.ts";
import { bringUp, importEverywhere } from "./cluster/cluster.ts";
import { CONTROL_PLANE, imageFile, kubeconfigFile, stateFolder } from "../../harness/kubernetes/settings.ts";
import { HarnessError, run } from "../../harness/kubernetes/shell.ts";
import { addressOf } from "./nodes.ts";
import { runInContainer } from "./scenario-container.ts";

const say = (line: string): void => void process.stdout.write(`${line}\n`);

/** The checkout's image under a new tag, so that every run installs the current source. @returns the tag. */
async function buildImage(): Promise<string> {
  const tag = `e2e-${Date.now()}`;
  mkdirSync(path.dirname(imageFile), { recursive: true });
  const args = [path.join(root, "tools/image/build.ts"), imageFile, `docker.io/local/tidemark:${tag}`];
  await run(process.execPath, args, { timeoutMs: 600_000 });
  return tag;
}

/** kind's kubeconfig names a published port, which containers cannot reach. */
async function writeInternalKubeconfig(): Promise<string> {
  const file = path.join(stateFolder, "scenarios.kubeconfig");
  const server = `server: https://${await addressOf(CONTROL_PLANE)}:6443`;
  writeFileSync(file, readFileSync(kubeconfigFile, "utf8").replace(/server: \S+/, server), { mode: 0o600 });
  return file;
}

/**
 * Starts kind, imports the checkout's image, and runs `program KUBECONFIG IMAGE_TAG ARGS…` on kind's network.
 * `download` runs before that, on the machine's network. @returns the program's exit code.
 */
export async function runOnKind(
  program: string,
  args: readonly string[],
  download?: () => Promise<void>,
): Promise<number> {
  if (process.platform !== "linux") {
    throw new HarnessError("these scenarios need Docker Engine on Linux; on other systems, run `make kind`");
  }
  const given = process.env["KUBECONFIG"];
  if (given !== undefined && given !== kubeconfigFile) {
    throw new HarnessError(`KUBECONFIG names ${given}, but these scenarios run only on their own cluster: unset it`);
  }
  const [binaries, tag] = await Promise.all([bringUp(say), buildImage(), download?.()]);
  await importEverywhere(imageFile);
  const nodeArguments = [...process.execArgv, program, await writeInternalKubeconfig(), tag, ...args];
  return runInContainer(nodeArguments, binaries.folder);
}
