/* test/container/pages.ts executes the tutorial's commands for a laptop. */
import { readFileSync } from "node:fs";
import path from "node:path";
import { describe, expect, test } from "@jest/globals";
import { parse, parseAllDocuments } from "yaml";
import { steps } from "../../tools/kind.ts";
import { program } from "../../cli/program.ts";
import { root } from "../harness/root.ts";

const read = (file: string): string => readFileSync(path.join(root, file), "utf8");
const [, laptop = "", kubernetes = ""] = read("docs/get-started/tutorial.md").split(/^## .*\n/m);

const blocksOf = (section: string, language: string): string[] =>
  [...section.matchAll(/^```(\w+)\n([^]*?)^```$/gm)].filter(([, kind]) => kind === language).map((match) => match[2]!);
const commandsOf = (section: string): string[] => blocksOf(section, "sh").join("").trimEnd().split("\n");

test("the tutorial shows the programs that it runs", () => {
  const programs = ["producer", "consumer"].map((name) => read(`examples/tutorial/${name}.mjs`));
  expect(blocksOf(laptop, "js")).toEqual(programs);
});

/** These checks need no cluster: they compare the commands with `make kind`, the CLI and the example. */
describe("the tutorial on Kubernetes", () => {
  const commands = commandsOf(kubernetes);
  const options = { archive: ".cache/tidemark-image.tar", reference: "image:tag", kubeconfig: "file" };

  test("starts with the README's commands, whose example has the README's Cluster", () => {
    const readme = read("README.md")
      .split(/^## /m)
      .find((section) => section.startsWith("On Kubernetes\n"))!;
    expect(commandsOf(readme)).toEqual(commands.slice(0, 5));
    const [cluster] = parseAllDocuments(read("examples/quickstart.yaml"));
    expect(cluster!.toJS()).toMatchObject(parse(blocksOf(readme, "yaml").join("")));
  });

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
    const calls = commands.flatMap((line) => /\.\/tidemark ([^|]+)/.exec(line)?.[1]?.trim() ?? []);
    expect(calls.pop()).toBe(`topics show ${nameOf("Topic")} --cluster ${nameOf("Cluster")}`);
    expect(calls).toHaveLength(3);
    for (const [name, topic, option, cluster] of calls.map((call) => call.split(" "))) {
      const command = program().commands.find((candidate) => candidate.name() === name);
      expect(command?.options.map(({ long }) => long)).toContain(option);
      expect([topic, cluster]).toEqual([nameOf("Topic"), nameOf("Cluster")]);
    }
  });
});
