/* Builds every artifact of a release into a directory, and prints the commands that publish them. It pushes nothing. */
import { hash } from "node:crypto";
import { copyFileSync, cpSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import { parseArgs } from "node:util";
import { parseDocument } from "yaml";
import { helmProgram } from "./helm.ts";
import { BUILD_FLAGS, buildImage } from "./image/build.ts";
import { type Architecture, architecturesOf, builderFor, thisHost, type Variant, VARIANTS } from "./image/builders.ts";
import { inTemporaryDirectory, print, run, runTarget } from "./image/commands.ts";
import { unpackImage } from "./image/unpack.ts";

const root = path.resolve(import.meta.dirname, "..");
const LOCAL_REGISTRY = "docker.io/local";

export interface Release {
  readonly version: string;
  /** Host and optional path, such as ghcr.io/acme; empty if the user has not named a registry. */
  readonly registry: string;
  readonly architectures: readonly Architecture[];
}

const repositoryOf = ({ registry }: Release): string => `${registry || LOCAL_REGISTRY}/tidemark`;
const fileOf = ({ version }: Release, suffix: string): string => `tidemark-${version}-${suffix}`;

/** Without a host, Docker would push the images to Docker Hub. */
export const isRegistry = (value: string): boolean =>
  /^(?=[^/]*[.:]|localhost(?:\/|$))[a-z0-9.-]+(?::\d+)?(?:\/[a-z0-9._-]+)*$/.test(value);

const suffixOf = (variant: Variant): string => (variant === "dev" ? "-dev" : "");
const tagOf = ({ version }: Release, variant: Variant): string => `${version}${suffixOf(variant)}`;
const archiveOf = (release: Release, variant: Variant, architecture: Architecture): string =>
  fileOf(release, `image${suffixOf(variant)}-${architecture}.tar`);

function imageSteps(release: Release, variant: Variant): string[] {
  const { architectures } = release;
  const tag = tagOf(release, variant);
  const image = `${release.registry || "REGISTRY"}/tidemark:${tag}`;
  return [
    ...architectures.flatMap((architecture) => [
      `docker load -i ${archiveOf(release, variant, architecture)}`,
      ...(release.registry === ""
        ? [`docker tag ${repositoryOf(release)}:${tag}-${architecture} ${image}-${architecture}`]
        : []),
      `docker push ${image}-${architecture}`,
    ]),
    `docker manifest create ${image} ${architectures.map((architecture) => `${image}-${architecture}`).join(" ")}`,
    `# With Podman: podman manifest push --all ${image} docker://${image}`,
    `docker manifest push ${image}`,
  ];
}

/** Shell commands, to be run in the directory of the release. */
export function pushSteps(release: Release): string[] {
  const registry = release.registry || "REGISTRY";
  const setRepository = release.registry === "" ? ` --set image.repository=${registry}/tidemark` : "";
  return [
    "shasum -a 256 -c SHA256SUMS",
    "# The images. Log in to the registry first. You can replace docker with podman.",
    ...VARIANTS.flatMap((variant) => imageSteps(release, variant)),
    `# The chart. To install it: helm install tidemark oci://${registry}/charts/tidemark${setRepository}`,
    `helm push ${fileOf(release, "chart.tgz")} oci://${registry}/charts`,
    "# The npm package.",
    `npm publish ./${fileOf(release, "npm.tgz")} --registry NPM_REGISTRY_URL`,
  ];
}

/** The packaged chart installs the image of the release's registry by default. */
const packChart = (helm: string, release: Release, directory: string): Promise<void> =>
  inTemporaryDirectory((scratch) => {
    const chart = path.join(scratch, "tidemark");
    cpSync(path.join(root, "charts", "tidemark"), chart, { recursive: true });
    const values = parseDocument(readFileSync(path.join(chart, "values.yaml"), "utf8"));
    values.setIn(["image", "repository"], repositoryOf(release));
    writeFileSync(path.join(chart, "values.yaml"), values.toString());
    run(helm, [
      "package",
      chart,
      "--destination",
      scratch,
      "--version",
      release.version,
      "--app-version",
      release.version,
    ]);
    copyFileSync(`${chart}-${release.version}.tgz`, path.join(directory, fileOf(release, "chart.tgz")));
  });

function packNpm(release: Release, directory: string): void {
  run("npm", ["pack", "--ignore-scripts=false", "--pack-destination", directory], { cwd: root });
  const tarball = path.join(directory, fileOf(release, "npm.tgz"));
  renameSync(path.join(directory, `tidemark-${release.version}.tgz`), tarball);
  const sbom = run("tar", ["-xzOf", tarball, path.posix.join("package", "dist", "sbom.cdx.json")]);
  writeFileSync(path.join(directory, fileOf(release, "npm.cdx.json")), `${sbom}\n`);
}

const copyImageSbom = (archive: string): Promise<void> =>
  inTemporaryDirectory(async (into) => {
    await unpackImage({ archive, into });
    copyFileSync(path.join(into, "app", "sbom.cdx.json"), archive.replace(/\.tar$/, ".cdx.json"));
  });

const checksumsOf = (directory: string): string =>
  readdirSync(directory)
    .sort()
    .map((name) => `${hash("sha256", readFileSync(path.join(directory, name)))}  ${name}\n`)
    .join("");

async function main(): Promise<void> {
  const { values } = parseArgs({ options: { ...BUILD_FLAGS, registry: { type: "string", default: "" } } });
  const { registry, base } = values;
  if (registry !== "" && !isRegistry(registry)) {
    throw new Error(`REGISTRY must be a host with an optional path, such as ghcr.io/acme, not "${registry}"`);
  }
  const { version } = JSON.parse(readFileSync(path.join(root, "package.json"), "utf8"));
  const release: Release = { version, registry, architectures: architecturesOf(values.arch || "both") };
  const host = thisHost();
  const builds = VARIANTS.flatMap((variant) =>
    release.architectures.map((architecture) => ({
      variant,
      architecture,
      builder: builderFor(host, architecture, values.builder, variant),
    })),
  );
  const helm = helmProgram();
  const directory = path.join(root, ".cache", "release");
  const partial = `${directory}.partial`;
  rmSync(partial, { recursive: true, force: true });
  mkdirSync(partial, { recursive: true });
  await packChart(helm, release, partial);
  packNpm(release, partial);
  for (const build of builds) {
    const out = path.join(partial, archiveOf(release, build.variant, build.architecture));
    const reference = `${repositoryOf(release)}:${tagOf(release, build.variant)}-${build.architecture}`;
    await buildImage({ ...build, base, out, reference });
    await copyImageSbom(out);
  }
  const steps = pushSteps(release).join("\n");
  writeFileSync(path.join(partial, "PUSH.txt"), `${steps}\n`);
  writeFileSync(path.join(partial, "SHA256SUMS"), checksumsOf(partial));
  rmSync(directory, { recursive: true, force: true });
  renameSync(partial, directory);
  print(`release: ${version} is in ${directory}. To publish it, run these commands there (PUSH.txt):\n\n${steps}`);
}

if (import.meta.main) await runTarget("release", main);
