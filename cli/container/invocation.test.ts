import { expect, test } from "@jest/globals";
import { upCommand } from "../up/command.ts";
import { invocationOf } from "./invocation.ts";

const upOptions = upCommand().options.flatMap(({ long, short }) => [long ?? [], short ?? []].flat());

async function selected(line: string): Promise<string> {
  const { program, args } = await invocationOf(line.split(" ").filter(Boolean), {
    isUpOption: async (flag) => upOptions.includes(flag),
    isScript: (name) => name === "mounted",
  });
  return [`${program}:`, ...args].join(" ");
}

test.each([
  ["", "cluster:"],
  ["up --secure", "cluster: --secure"],
  ["tidemark up", "cluster:"],
  ["--brokers=3", "cluster: --brokers=3"],
  ["-f /topics.yaml", "cluster: -f /topics.yaml"],
  ["topics list", "cli: topics list"],
  ["tpoics", "cli: tpoics"],
  ["tidemark --version", "cli: --version"],
  ["up --help", "cli: up --help"],
  ["node -p 1", "node: -p 1"],
  ["bash -c true", "shell: bash -c true"],
  ["/opt/kafka/bin/kafka-topics.sh", "shell: /opt/kafka/bin/kafka-topics.sh"],
])("the arguments %j select %j", async (line, expected) => {
  expect(await selected(line)).toBe(expected);
});

test.each([
  "cli/main.ts up",
  "/usr/local/bin/tidemark status",
  "--expose-gc broker/pod-main.ts",
  "-e 1",
  "--version",
  "-",
  "inspect x.js",
  "mounted",
])("%j goes to Node, as in the released images", async (line) => {
  expect(await selected(line)).toBe(`node: ${line}`);
});

test("no option of `up` hides an option of Node", () => {
  expect(upOptions.filter((flag) => process.allowedNodeEnvironmentFlags.has(flag))).toEqual([]);
});
