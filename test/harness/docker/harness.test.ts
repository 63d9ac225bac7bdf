import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { expect, test } from "@jest/globals";
import { PREFIX } from "./harness.ts";

/** Records removals. The container `old` existed before the run, and the others appear once `docker run` is called. */
const DOCKER = `#!/bin/sh
case "$*" in
  run) touch "$0.ran" ;;
  *rm\\ *) echo "$*" >>"$0.removed" ;;
  ps*ID}}) echo 1 ;;
  ps*) echo 1 localhost/tidemark:test old
    [ ! -e "$0.ran" ] || printf '2 localhost/tidemark:test kafka\\n3 local/tidemark:1.0.0 users\\n' ;;
  *ls\\ *) echo tidemark-test_data; [ ! -e "$0.ran" ] || echo ${PREFIX}-data ;;
esac`;

const PROGRAM = `const { withEngine } = await import("./test/harness/docker/harness.ts");
const { engine } = await import("./test/harness/docker/client.ts");
await withEngine({ run: () => engine("run") });`;

test("on the user's Docker, a run removes only its own containers, volumes and networks", () => {
  const directory = mkdtempSync(path.join(tmpdir(), "harness-"));
  try {
    const docker = path.join(directory, "docker");
    writeFileSync(docker, DOCKER, { mode: 0o755 });
    const env = { PATH: `${directory}:${process.env["PATH"]}`, DOCKER_HOST: `unix://${docker}.sock` };
    const { status, stderr } = spawnSync(process.execPath, ["--eval", PROGRAM], { env, encoding: "utf8" });
    expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
    expect(readFileSync(`${docker}.removed`, "utf8").trim().split("\n")).toEqual([
      "rm --force --volumes kafka",
      `volume rm ${PREFIX}-data`,
      `network rm ${PREFIX}-data`,
    ]);
  } finally {
    rmSync(directory, { recursive: true });
  }
});
