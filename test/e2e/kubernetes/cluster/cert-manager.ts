import { createHash } from "node:crypto";
import { mkdirSync, readFileSync } from "node:fs";
import path from "node:path";
import { built, goBuild, goFolder } from "./from-go.ts";
import { cacheFolder, kubeconfigFile } from "./settings.ts";
import { run, startDetached, stopDetached } from "./shell.ts";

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

/** Installs cert-manager's definitions, and runs its controllers beside the cluster while `act` runs. */
export async function withCertManager<T>(
  kubectl: (args: readonly string[]) => Promise<string>,
  act: () => Promise<T>,
): Promise<T> {
  const file = await program((line) => void process.stdout.write(`        ${line}\n`));
  const list = ["list", "-m", "-mod=mod", "-f", "{{.Dir}}", MODULE];
  const module = (await run("go", list, { folder: source })).trim();
  await kubectl(["apply", "--server-side", "--force-conflicts", `--filename=${path.join(module, "deploy/crds")}`]);
  startDetached("cert-manager", file, ["--kubeconfig", kubeconfigFile]);
  try {
    return await act();
  } finally {
    stopDetached("cert-manager");
  }
}
