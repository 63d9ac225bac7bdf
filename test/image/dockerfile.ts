/* Builds the Dockerfile as `make image` does on macOS, compares the image with the daemonless build, and runs it. */
import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { lstatSync, readdirSync, readFileSync, readlinkSync } from "node:fs";
import path from "node:path";
import { buildImage } from "../../tools/image/build.ts";
import { architecturesOf, type Builder, type Variant, VARIANTS } from "../../tools/image/builders.ts";
import { print } from "../../tools/image/commands.ts";
import { unpackImage } from "../../tools/image/unpack.ts";
import { ENGINE, engine, logLine } from "../harness/docker/client.ts";
import { outputOf } from "../harness/docker/command.ts";
import { withEngine } from "../harness/docker/harness.ts";
import { whenHealthy } from "../harness/docker/containers.ts";
import { writeBaseImage } from "./base-image.ts";

const BASE = "localhost/base:test";
/** The content of these files depends on the package versions of the base image or of the machine. */
const FROM_DISTRIBUTION = /\.so\.\d|\/copyright$|^var\/lib\/dpkg\/|^etc\/(?:ssl|os-release)|^app\/sbom|^usr\/bin\//;

interface Image {
  readonly reference: string;
  readonly config: object;
  readonly files: readonly string[];
}

const listingOf = (directory: string): string[] =>
  readdirSync(directory, { recursive: true, encoding: "utf8" })
    .sort()
    .map((name) => {
      const file = path.join(directory, name);
      const stats = lstatSync(file);
      const line = `${name} ${stats.mode.toString(8)} ${stats.uid}:${stats.gid}`;
      if (stats.isSymbolicLink()) return `${line} -> ${readlinkSync(file)}`;
      return stats.isFile() && !FROM_DISTRIBUTION.test(name) ? `${line} ${hash("sha256", readFileSync(file))}` : line;
    });

const referenceOf = (builder: Builder, variant: Variant): string => `localhost/tidemark:${builder}-${variant}`;

async function build(builder: Builder, variant: Variant, directory: string): Promise<void> {
  const out = path.join(directory, `${builder}-${variant}.tar`);
  const [architecture] = architecturesOf(process.arch);
  const base = builder === "daemonless" ? "" : BASE;
  await buildImage({ out, reference: referenceOf(builder, variant), variant, architecture, builder, base });
}

async function load(builder: Builder, variant: Variant, directory: string): Promise<Image> {
  const into = path.join(directory, `${builder}-${variant}`);
  const out = `${into}.tar`;
  const reference = referenceOf(builder, variant);
  await engine("load", "--input", out);
  const [{ Config, Healthcheck }] = JSON.parse(await engine("image", "inspect", reference));
  delete Config.Labels["io.buildah.version"];
  await unpackImage({ archive: out, into });
  return { reference, config: { Healthcheck, ...Config }, files: listingOf(into) };
}

async function exchangeRecord({ reference }: Image, flags: readonly string[]): Promise<void> {
  const container = await engine("run", "--detach", ...flags, reference);
  await logLine(container, /^ready/m);
  await whenHealthy(container);
  const tidemark = [ENGINE, "exec", "--interactive", container, "tidemark"];
  await outputOf([...tidemark, "topics", "create", "greetings"]);
  await outputOf([...tidemark, "produce", "greetings"], { input: "hello\n" });
  assert.equal(await outputOf([...tidemark, "consume", "greetings"]), "hello");
  await engine("stop", container);
}

await withEngine({
  async prepare(directory) {
    writeBaseImage(path.join(directory, "base.tar"));
    for (const variant of VARIANTS) await build("daemonless", variant, directory);
  },
  async run(directory) {
    await engine("import", path.join(directory, "base.tar"), BASE);
    for (const variant of VARIANTS) {
      await build(ENGINE as Builder, variant, directory);
      const actual = await load(ENGINE as Builder, variant, directory);
      const expected = await load("daemonless", variant, directory);
      assert.deepEqual([actual.files, actual.config], [expected.files, expected.config]);
      print(`dockerfile: both ${variant} builds have the same settings, and the same ${actual.files.length} paths`);
      await exchangeRecord(actual, []);
      await exchangeRecord(actual, ["--user", "12345:0"]);
      print(`dockerfile: the ${variant} image is healthy and returns a record, as its own user and as 12345:0`);
    }
  },
});
