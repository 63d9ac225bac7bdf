import { createHash } from "node:crypto";
import { tarOf, tarPieces, type TarEntry } from "./tar.ts";

/** What an image says of itself. */
export interface ImageDescription {
  /** Full name with its tag, as containerd wants it: docker.io/local/tidemark:0.1.0. */
  referenceOf(id: string): string;
  readonly architecture: string;
  /** The `config` object of the image specification: user, entry point, labels. */
  readonly config: object;
  /** Lowest first. */
  readonly layers: Readonly<Record<string, readonly TarEntry[]>>;
}

/** An image as one archive, and the digest of its configuration: its id wherever it is loaded. */
export interface ImageArchive {
  readonly pieces: readonly Uint8Array[];
  readonly id: string;
}

const sha256 = (content: Buffer): string => createHash("sha256").update(content).digest("hex");

const epoch = "1970-01-01T00:00:00Z";

/** Builds a docker-archive, which `ctr images import`, `docker load`, `kind load` and `skopeo` read. */
export async function imageArchive(image: ImageDescription): Promise<ImageArchive> {
  const layers = await Promise.all(
    Object.entries(image.layers).map(async ([comment, entries]) => {
      const content = await tarOf(entries);
      return { comment, content, digest: sha256(content) };
    }),
  );
  const configuration = Buffer.from(
    JSON.stringify({
      architecture: image.architecture,
      os: "linux",
      created: epoch,
      config: image.config,
      rootfs: { type: "layers", diff_ids: layers.map(({ digest }) => `sha256:${digest}`) },
      history: layers.map(({ comment }) => ({ created: epoch, created_by: "tools/image/build.ts", comment })),
    }),
  );
  const id = sha256(configuration);
  const manifest = [
    {
      Config: `${id}.json`,
      RepoTags: [image.referenceOf(id)],
      Layers: layers.map(({ digest }) => `${digest}/layer.tar`),
    },
  ];
  const file = (path: string, content: Buffer): TarEntry => ({ path, kind: "file", mode: 0o644, content });
  const pieces = await tarPieces([
    file("manifest.json", Buffer.from(JSON.stringify(manifest))),
    file(`${id}.json`, configuration),
    ...layers.map((layer) => file(`${layer.digest}/layer.tar`, layer.content)),
  ]);
  return { pieces, id };
}
