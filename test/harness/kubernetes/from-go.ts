import { cpSync, existsSync, renameSync, rmSync, symlinkSync } from "node:fs";
import path from "node:path";
import { KIND_VERSION } from "./settings.ts";
import { run } from "./shell.ts";

export const goFolder = path.join(import.meta.dirname, "go");
/** That of go/kube/go.mod. */
const KUBERNETES_VERSION = "1.34.4";
const HELM_MODULE = "helm.sh/helm/v3/cmd/helm@v3.22.2";
const KIND_MODULE = `sigs.k8s.io/kind@v${KIND_VERSION}`;
const BUILD_LIMIT_MS = 40 * 60_000;
const COMPONENTS = ["kube-apiserver", "kubectl"] as const;

const version = "k8s.io/component-base/version";
const [major, minor] = KUBERNETES_VERSION.split(".");
const stamp = {
  [`${version}.gitVersion`]: `v${KUBERNETES_VERSION}`,
  [`${version}.gitMajor`]: major,
  [`${version}.gitMinor`]: minor,
  [`${version}.gitTreeState`]: "clean",
};
// Unstamped, an API server calls itself v0.0.0, and clients and charts judge it by that.
const kubeFlags = ["-s -w", ...Object.entries(stamp).map(([name, value]) => `-X ${name}=${value}`)].join(" ");
const environment = { CGO_ENABLED: "0", GOFLAGS: "-mod=mod -trimpath" };

/** Builds one binary beside its place and moves it there whole: a build that was cut off leaves nothing half done. */
export async function built(
  file: string,
  build: (out: string) => Promise<void>,
  say: (line: string) => void,
): Promise<void> {
  if (existsSync(file)) return;
  const started = performance.now();
  say(`building ${path.basename(file)} (once a machine)`);
  const out = `${file}.${process.pid}.new`;
  await build(out);
  renameSync(out, file);
  say(`built ${path.basename(file)} in ${((performance.now() - started) / 1000).toFixed(0)} s`);
}

export async function goBuild(module: string, out: string, flags = "-s -w"): Promise<void> {
  const work = path.join(path.dirname(out), `${module}.${process.pid}`);
  cpSync(path.join(goFolder, module), work, { recursive: true });
  try {
    const options = { folder: work, environment, timeoutMs: BUILD_LIMIT_MS };
    await run("go", ["build", "-ldflags", flags, "-o", out, "."], options);
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

async function goInstall(module: string, name: string, out: string): Promise<void> {
  const bin = `${out}.bin`;
  const options = { environment: { ...environment, GOBIN: bin }, timeoutMs: BUILD_LIMIT_MS };
  await run("go", ["install", "-ldflags=-s -w", module], options);
  renameSync(path.join(bin, name), out);
  rmSync(bin, { recursive: true });
}

/** Builds the API server, kubectl, kind and Helm from Go modules: ten minutes, once a machine. */
export async function buildFromGo(folder: string, say: (line: string) => void): Promise<void> {
  const at = (name: string): string => path.join(folder, name);
  await built(at("kube"), (out) => goBuild("kube", out, kubeFlags), say);
  await built(at("kind"), (out) => goInstall(KIND_MODULE, "kind", out), say);
  await built(at("helm"), (out) => goInstall(HELM_MODULE, "helm", out), say);
  // The one binary is the component by whose name it is called.
  for (const name of COMPONENTS) if (!existsSync(at(name))) symlinkSync("kube", at(name));
}
