import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { createInterface } from "node:readline";
import { promisify } from "node:util";
import { afterAll, describe, expect, test } from "@jest/globals";
import { parseAllDocuments } from "yaml";
import { steps } from "../../tools/kind.ts";
import { program } from "../../cli/program.ts";

const root = path.resolve(import.meta.dirname, "../..");
const read = (file: string): string => readFileSync(path.join(root, file), "utf8");
const [, laptop = "", kubernetes = ""] = read("docs/get-started/tutorial.md").split(/^## .*\n/m);

const blocksOf = (section: string, language: string): string[] =>
  [...section.matchAll(/^```(\w+)\n([^]*?)^```$/gm)].filter(([, kind]) => kind === language).map((match) => match[2]!);
const commandsOf = (section: string): string[] => blocksOf(section, "sh").join("").trimEnd().split("\n");

describe("the tutorial on a laptop", () => {
  const directory = mkdtempSync(path.join(tmpdir(), "tutorial-"));
  const env = { ...process.env, PATH: `${path.join(root, "node_modules/.bin")}:${process.env["PATH"]}` };
  let stop = async (): Promise<unknown> => undefined;

  afterAll(async () => {
    await stop();
    rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  });

  /** Runs the page's `tidemark up` on free ports, and returns its first line of output. */
  async function start(command: string): Promise<string> {
    const script = `exec ${command.replace(/^npx /, "")} --port 0 --until-stdin-ends`;
    const up = spawn("bash", ["-c", script], { cwd: directory, env, stdio: ["pipe", "pipe", "ignore"] });
    const closed = once(up, "close");
    stop = () => {
      up.stdin.end();
      return closed;
    };
    for await (const line of createInterface({ input: up.stdout })) return line;
    throw new Error(`\`${command}\` exited without output`);
  }

  test("shows the programs that it runs", () => {
    const programs = ["producer", "consumer"].map((name) => read(`examples/tutorial/${name}.mjs`));
    expect(blocksOf(laptop, "js")).toEqual(programs);
  });

  test("prints what the page shows, from the first record through a failover and healing", async () => {
    const [setup, up = "", ...commands] = commandsOf(laptop);
    const [ready = "", ...outputs] = blocksOf(laptop, "text");
    expect(setup).toBe("make setup");
    symlinkSync(path.join(root, "examples"), path.join(directory, "examples"));
    const started = await start(up);
    const withoutNumbers = (line: string): string => line.trim().replaceAll(/\d+|…/g, "N");
    expect(withoutNumbers(started)).toBe(withoutNumbers(ready));

    const bootstrapOf = (line: string): string => line.trim().split(" ").at(-1)!;
    // npx would only look the command up in node_modules/.bin, which is on the PATH.
    const script = ["set -euo pipefail", 'npx() { "$@"; }', ...commands, 'echo "killed $LEADER"']
      .join("\n")
      .replace(bootstrapOf(ready), bootstrapOf(started));
    const { stdout } = await promisify(execFile)("bash", ["-c", script], { cwd: directory, env });
    const expected = outputs.map((output) => output.trim());
    expect(expected).toHaveLength(4);
    expect(stdout.split("\n").filter((line) => expected.includes(line))).toEqual(expected);

    const [failedOver = [], healed = []] = stdout.matchAll(/^0 +\d +(\S+)/gm).map((match) => match[1]!.split(","));
    const survivors = ["0", "1", "2", "3"].filter((id) => !stdout.endsWith(`killed ${id}\n`));
    expect(failedOver.map((id) => survivors.includes(id))).toEqual([true, true]);
    expect(failedOver).toContain(/^0 +(\d)/m.exec(stdout)?.[1]);
    expect(stdout).toContain("healing is due in");
    expect(healed.sort()).toEqual(survivors);
  }, 180_000);
});

/** These checks need no cluster: they compare the commands with `make kind`, the CLI and the example. */
describe("the tutorial on Kubernetes", () => {
  const commands = commandsOf(kubernetes);
  const options = { archive: ".cache/tidemark-image.tar", reference: "image:tag", kubeconfig: "file" };

  test("installs and waits with the arguments of `make kind`", () => {
    const known = steps({ ...options, makesCluster: true, isThere: false }).map(({ command, args }) => [
      command,
      ...args.map((arg) => arg.replace(root + path.sep, "")),
    ]);
    const isKnown = (line: string): boolean => known.some((step) => line.split(" ").every((w) => step.includes(w)));
    expect(
      commandsOf(kubernetes.split("### 6.")[0]!).filter(
        (line) => /^(?:kind|helm|kubectl) /.test(line) && !isKnown(line),
      ),
    ).toEqual([
      "kubectl exec -i quickstart-broker-0 -- node --input-type=module < examples/tutorial/crash.mjs",
      expect.stringMatching(/^kubectl wait .*restartCount.* pod\/quickstart-broker-0$/),
      "kubectl wait --for=condition=Ready --timeout=5m pod/quickstart-broker-0",
      "kubectl wait --for=condition=FullyReplicated --timeout=5m cluster.tidemark.dev/quickstart",
    ]);
    const faults = read("tools/kind-faults.ts");
    expect(faults).toContain("--for=condition=FullyReplicated");
  });

  test("calls tidemark with existing commands and options, for the resources of the example", () => {
    const resources = parseAllDocuments(read("examples/quickstart.yaml")).map((document) => document.toJS());
    const nameOf = (kind: string): string => resources.find((resource) => resource.kind === kind).metadata.name;
    const calls = commands.flatMap((line) => /npx tidemark ([^|]+)/.exec(line)?.[1]?.trim() ?? []);
    expect(calls.pop()).toBe(`topics show ${nameOf("Topic")} --cluster ${nameOf("Cluster")}`);
    expect(calls).toHaveLength(3);
    for (const [name, topic, option, cluster] of calls.map((call) => call.split(" "))) {
      const command = program().commands.find((candidate) => candidate.name() === name);
      expect(command?.options.map(({ long }) => long)).toContain(option);
      expect([topic, cluster]).toEqual([nameOf("Topic"), nameOf("Cluster")]);
    }
  });
});
