import { hash } from "node:crypto";
import { writeFileSync } from "node:fs";

const BLOCK_BYTES = 512;

interface ArchivedFile {
  readonly name: string;
  readonly bytes: Uint8Array;
}

/** One entry of a tar archive (ustar): a header of 512 bytes and the content, filled up to whole blocks. */
function entry({ name, bytes }: ArchivedFile): Uint8Array[] {
  const header = Buffer.alloc(BLOCK_BYTES);
  const octal = (value: number, digits: number): string => `${value.toString(8).padStart(digits, "0")}\0`;
  header.write(name, 0, 100);
  header.write(octal(0o644, 7), 100);
  header.write(octal(0, 7), 108);
  header.write(octal(0, 7), 116);
  header.write(octal(bytes.length, 11), 124);
  header.write(octal(0, 11), 136);
  header.write(" ".repeat(8), 148);
  header.write("0", 156);
  header.write("ustar\0", 257);
  header.write("00", 263);
  const sum = header.reduce((total, byte) => total + byte, 0);
  header.write(`${sum.toString(8).padStart(6, "0")}\0 `, 148);
  const rest = (BLOCK_BYTES - (bytes.length % BLOCK_BYTES)) % BLOCK_BYTES;
  return [header, bytes, Buffer.alloc(rest)];
}

export interface Image {
  readonly tag: string;
  /** Each is an uncompressed tar archive. */
  readonly layers: readonly Uint8Array[];
  readonly entrypoint: readonly string[];
}

/** Writes the images in the format of `docker save`, which containerd imports. A shared layer is stored once. */
export function writeImageArchive(out: string, images: readonly Image[]): void {
  const blobs = new Map<string, Uint8Array>();
  const store = (bytes: Uint8Array): string => {
    const digest = hash("sha256", bytes);
    blobs.set(digest, bytes);
    return digest;
  };
  const manifest = images.map(({ tag, layers, entrypoint }) => {
    const digests = layers.map(store);
    const config = {
      architecture: process.arch === "arm64" ? "arm64" : "amd64",
      os: "linux",
      config: { Entrypoint: entrypoint, Env: ["PATH=/usr/local/bin:/usr/sbin:/usr/bin:/bin"] },
      rootfs: { type: "layers", diff_ids: digests.map((digest) => `sha256:${digest}`) },
    };
    return { Config: store(Buffer.from(JSON.stringify(config))), RepoTags: [tag], Layers: digests };
  });
  blobs.set("manifest.json", Buffer.from(JSON.stringify(manifest)));
  const entries = [...blobs].flatMap(([name, bytes]) => entry({ name, bytes }));
  writeFileSync(out, Buffer.concat([...entries, Buffer.alloc(2 * BLOCK_BYTES)]));
}
