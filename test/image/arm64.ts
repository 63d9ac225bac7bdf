/* Builds the arm64 image, and runs a broker and the CLI from its files under qemu-user. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import path from "node:path";
import { Run } from "#testing/tidemark.ts";
import { buildImage } from "../../tools/image/build.ts";
import { builderFor, thisHost } from "../../tools/image/builders.ts";
import { inTemporaryDirectory, print, run, runTarget } from "../../tools/image/commands.ts";
import { unpackImage } from "../../tools/image/unpack.ts";

const QEMU = "qemu-aarch64-static";
const CODECS = ["none", "gzip", "snappy", "lz4", "zstd"];
/** Only a hang reaches this limit. */
const TIMEOUT_MS = 900_000;

/** Writes a script that runs the image's Node. Child processes use the script too, so binfmt_misc is not needed. */
function emulatedNode(files: string): string {
  const script = `${files}-node`;
  writeFileSync(`${script}.cjs`, `process.execPath = ${JSON.stringify(script)};\n`);
  // A Cortex-A72 has only ARMv8.0, so an add-on that requires newer instructions fails here.
  const command = `${QEMU} -cpu cortex-a72 -L "${files}" "${files}/usr/local/bin/node" --require "${script}.cjs"`;
  writeFileSync(script, `#!/bin/sh\nexec ${command} "$@"\n`, { mode: 0o755 });
  return script;
}

async function check(directory: string): Promise<void> {
  run(QEMU, ["--version"]);
  const files = path.join(directory, "image");
  const out = `${files}.tar`;
  const builder = builderFor(thisHost(), "arm64");
  await buildImage({ out, reference: "localhost/tidemark:arm64", architecture: "arm64", builder, base: "" });
  assert.equal((await unpackImage({ archive: out, into: files })).architecture, "arm64");
  const node = emulatedNode(files);
  assert.equal(run(node, ["-p", "process.arch"]), "arm64");
  const cli = path.join(files, "app", "cli", "main.ts");
  const options = { cwd: directory, timeout: TIMEOUT_MS, env: { PATH: process.env["PATH"], TMPDIR: directory } };
  const command = { file: node, args: [cli] };
  const up = new Run(["up", "--brokers", "1", "--port", "0"], { command, cwd: directory, baseEnv: options.env });
  up.process.stderr?.pipe(process.stderr);
  try {
    await up.ready(TIMEOUT_MS);
    run(node, [cli, "topics", "create", "codecs", "--partitions", "1"], options);
    const recordOf = (codec: string): string => codec.repeat(100);
    for (const codec of CODECS)
      run(node, [cli, "produce", "codecs", "--compression", codec], { ...options, input: recordOf(codec) });
    assert.deepEqual(run(node, [cli, "consume", "codecs"], options).split("\n"), CODECS.map(recordOf));
  } finally {
    up.process.kill();
    // A second signal makes `up` kill a broker that does not stop.
    setTimeout(() => up.process.kill(), TIMEOUT_MS).unref();
    await up.exit();
  }
  assert.equal(up.process.exitCode, 0);
  print(`arm64: a broker returned records with the compression types ${CODECS.join(", ")}, and stopped cleanly`);
}

await runTarget("arm64", () => inTemporaryDirectory(check));
