import { createHash } from "node:crypto";
import { mkdirSync, readFileSync } from "node:fs";
import path from "node:path";
import type { Kube } from "../kube.ts";
import { built, goBuild, goFolder } from "../../../harness/kubernetes/from-go.ts";
import { cacheFolder } from "../../../harness/kubernetes/settings.ts";
import { run, startDetached, stopDetached } from "../../../harness/kubernetes/shell.ts";

const MODULE = "github.com/cert-manager/cert-manager";
const source = path.join(goFolder, "cert-manager");

async function program(say: (line: string) => void): Promise<string> {
  const hash = createHash("sha256");
  for (const name of ["go.mod", "main.go"]) hash.update(readFileSync(path.join(source, name)));
  const folder = path.join(cacheFolder, "cert-manager", hash.digest("hex").slice(0, 16));
  mkdirSync(folder, { recursive: true });
  const file = path.join(folder, "cert-manager");
  await built(file, (out) => goBuild("cert-manager", out), say);
  return file;
}

/** Builds the controllers and downloads the CRDs, once per machine. */
export async function installCertManager(): Promise<{ file: string; crds: string }> {
  const file = await program((line) => void process.stdout.write(`${line}\n`));
  const module = await run("go", ["mod", "download", "-json", MODULE], { folder: source });
  return { file, crds: path.join((JSON.parse(module) as { Dir: string }).Dir, "deploy/crds") };
}

/** Applies cert-manager's CRDs, and runs its controllers beside the cluster while `act` runs. */
export async function withCertManager<T>(kube: Kube, act: () => Promise<T>): Promise<T> {
  const { file, crds } = await installCertManager();
  await kube.kubectl(["apply", "--server-side", "--force-conflicts", `--filename=${crds}`]);
  startDetached("cert-manager", file, ["--kubeconfig", kube.kubeconfigFile]);
  try {
    return await act();
  } finally {
    stopDetached("cert-manager");
  }
}
