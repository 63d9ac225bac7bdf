import { createHash } from "node:crypto";
import { mkdirSync, readdirSync, readFileSync } from "node:fs";
import path from "node:path";
import { installFromConda } from "./from-conda.ts";
import { buildFromGo, goFolder } from "./from-go.ts";
import { cacheFolder, KIND_VERSION, KUBERNETES_VERSION } from "./settings.ts";

type Program = "helm" | "kind" | "kube-apiserver" | "kubectl";

const CONDA_PACKAGES = [
  `kubernetes-server=${KUBERNETES_VERSION}`,
  `kubernetes-client=${KUBERNETES_VERSION}`,
  `kubernetes-kind=${KIND_VERSION}`,
  "kubernetes-helm=3.18.5",
];

export interface Binaries {
  /** All of them are in here, to be put on a PATH. */
  readonly folder: string;
  readonly at: (program: Program) => string;
}

/** Everything that decides what comes out, Go's own version apart. */
function inputsHash(): string {
  const hash = createHash("sha256");
  for (const name of readdirSync(goFolder, { recursive: true, encoding: "utf8" }).sort()) {
    if (/\.(?:go|mod|sum)$/.test(name)) hash.update(name).update(readFileSync(path.join(goFolder, name)));
  }
  hash.update(CONDA_PACKAGES.join()).update(readFileSync(path.join(import.meta.dirname, "from-go.ts")));
  return hash.digest("hex").slice(0, 16);
}

/** From conda-forge where micromamba is installed, otherwise from Go modules. Cached for the machine. */
export async function ensureBinaries(say: (line: string) => void): Promise<Binaries> {
  const place = path.join(cacheFolder, "kubernetes", inputsHash());
  const isInstalled = await installFromConda(place, say, CONDA_PACKAGES);
  const folder = isInstalled ? path.join(place, "bin") : place;
  mkdirSync(folder, { recursive: true });
  if (!isInstalled) await buildFromGo(folder, say);
  return { folder, at: (program) => path.join(folder, program) };
}
