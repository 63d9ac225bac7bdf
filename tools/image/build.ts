/*
 * Builds the image as a docker-archive. The daemonless build takes Node and its libraries from this machine, and the
 * same checkout on the same machine gives the same bytes. Where it cannot work, Docker or Podman builds the Dockerfile.
 */
import { appendFileSync, mkdirSync, readFileSync, renameSync, rmSync, statSync } from "node:fs";
import path from "node:path";
import { parseArgs } from "node:util";
import { type Built, builtFiles } from "../../package/files.ts";
import { imageArchive } from "./archive.ts";
import {
  type Architecture,
  ARCHITECTURES,
  architecturesOf,
  type Builder,
  builderFor,
  thisHost,
  type Variant,
  variantOf,
} from "./builders.ts";
import { inTemporaryDirectory, print, run, runTarget } from "./commands.ts";
import { crossBinaries } from "./cross-files.ts";
import { devFiles } from "./dev/files.ts";
import { hostBinaries, imageLayers } from "./layers.ts";
import { DEV_CONFIG, RUNTIME_CONFIG } from "./runtime-config.ts";

const USAGE =
  "usage: node tools/image/build.ts OUT.tar NAME:TAG [--variant dev] [--arch ARCH] [--builder BUILDER] [--base IMAGE]";
const root = path.resolve(import.meta.dirname, "..", "..");

/** The flags of every program that builds the image. An empty value selects the default. */
export const BUILD_FLAGS = {
  arch: { type: "string", default: "" },
  builder: { type: "string", default: "" },
  base: { type: "string", default: "" },
} as const;

export interface ImageBuild {
  readonly out: string;
  readonly reference: string;
  readonly architecture: Architecture;
  readonly builder: Builder;
  /** By default `production`. */
  readonly variant?: Variant;
  /** The Dockerfile's `BASE`; empty for its default. */
  readonly base: string;
  /** Whether to append the image's id to the tag, so that a changed image has a new name. */
  readonly hasIdInTag?: boolean;
}

const referenceOf = ({ reference, hasIdInTag }: ImageBuild, id: string): string =>
  hasIdInTag ? `${reference}-${id.slice(0, 12)}` : reference;

function labels(): Record<string, string> {
  const { version, license, description } = JSON.parse(readFileSync(path.join(root, "package.json"), "utf8"));
  return {
    "org.opencontainers.image.title": "tidemark",
    "org.opencontainers.image.description": description,
    "org.opencontainers.image.licenses": license,
    "org.opencontainers.image.version": version,
  };
}

/** The bundle is the same for every architecture. */
let bundled: Built | undefined;

async function buildDaemonless(build: ImageBuild): Promise<string> {
  const { architecture } = build;
  const built = (bundled ??= await builtFiles(root));
  const isNative = ARCHITECTURES[architecture].cpu === process.arch;
  if (!isNative) print(`image: downloading Node, native add-ons and Debian's libraries for ${architecture}`);
  const dev = build.variant === "dev" ? await devFiles(root, architecture) : undefined;
  const layers = await inTemporaryDirectory((directory) =>
    imageLayers(root, built, isNative ? hostBinaries(root) : crossBinaries(root, architecture, directory), dev),
  );
  const config = { ...RUNTIME_CONFIG, ...(dev && DEV_CONFIG), Labels: labels() };
  const image = { architecture, config, layers };
  const { pieces, id } = await imageArchive({ ...image, referenceOf: (id) => referenceOf(build, id) });
  for (const piece of pieces) appendFileSync(build.out, piece);
  return id;
}

function buildDockerfile(build: ImageBuild): string {
  const { builder, reference } = build;
  const args = [
    ...["--platform", `linux/${build.architecture}`, "--target", build.variant ?? "production", "--tag", reference],
    ...(build.base === "" ? [] : ["--build-arg", `BASE=${build.base}`]),
    ...Object.entries(labels()).flatMap(([key, value]) => ["--label", `${key}=${value}`]),
  ];
  // Podman's default format has no health check. Docker's attestations would turn the image into an index.
  const env = { ...process.env, BUILDAH_FORMAT: "docker", BUILDX_NO_DEFAULT_ATTESTATIONS: "1" };
  run(builder, ["build", ...args, root], { env, stdio: "inherit" });
  const id = run(builder, ["image", "inspect", "--format", "{{.Id}}", reference]).replace("sha256:", "");
  run(builder, ["tag", reference, referenceOf(build, id)]);
  run(builder, ["save", "--output", build.out, referenceOf(build, id)]);
  return id;
}

/** Writes one archive, and returns the name of its image. A failed build leaves the previous archive unchanged. */
export async function buildImage(build: ImageBuild): Promise<string> {
  if (!/^[a-z0-9.-]+(?::\d+)?(?:\/[a-z0-9._-]+)+:[\w.-]+$/.test(build.reference)) {
    throw new Error(`"${build.reference}" is not a full name with a tag, such as docker.io/local/tidemark:0.1.0`);
  }
  if (build.builder === "daemonless" && build.base !== "") {
    throw new Error("BASE_IMAGE applies only to the Dockerfile: add BUILDER=docker or BUILDER=podman");
  }
  const partial = { ...build, out: `${build.out}.partial` };
  mkdirSync(path.dirname(build.out), { recursive: true });
  rmSync(partial.out, { force: true });
  try {
    const id = build.builder === "daemonless" ? await buildDaemonless(partial) : buildDockerfile(partial);
    renameSync(partial.out, build.out);
    const megabytes = (statSync(build.out).size / 1e6).toFixed(1);
    print(`image: ${referenceOf(build, id)}  ${megabytes} MB  sha256:${id}  ${build.out}`);
    return referenceOf(build, id);
  } finally {
    rmSync(partial.out, { force: true });
  }
}

async function main(): Promise<void> {
  const options = { ...BUILD_FLAGS, variant: { type: "string", default: "" } } as const;
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  const [out, reference] = positionals;
  if (out === undefined || reference === undefined) throw new Error(USAGE);
  const host = thisHost();
  const variant = variantOf(values.variant);
  const architectures = architecturesOf(values.arch || host.cpu);
  const builds = architectures.map(
    (architecture): ImageBuild => ({
      // A docker-archive cannot hold two images with one name.
      out: architectures.length === 1 ? out : `${out.replace(/\.tar$/, "")}-${architecture}.tar`,
      reference,
      architecture,
      variant,
      builder: builderFor(host, architecture, values.builder, variant),
      base: values.base,
    }),
  );
  for (const build of builds) await buildImage(build);
}

if (import.meta.main) await runTarget("image", main);
