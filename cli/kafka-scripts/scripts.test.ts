import { readdirSync, readFileSync } from "node:fs";
import path from "node:path";
import { afterEach, expect, test } from "@jest/globals";
import { metadata } from "#protocol/apis/03-metadata.ts";
import { ScriptedBroker } from "../../client/testing/scripted-broker.ts";
import { program } from "../program.ts";
import { API_NAMES } from "./api-versions.ts";
import { REPLACED_SCRIPTS } from "./names.ts";
import { parseOptions } from "./options.ts";
import { runScript } from "./scripts.ts";

const run = (line: string): Promise<string[]> => {
  const [script = "", ...args] = line.split(" ");
  return runScript(script, args);
};

let broker: ScriptedBroker | undefined;
afterEach(() => broker?.close());

test("options have the spellings that Kafka's tools accept", () => {
  const accepted = { create: "flag", config: "list", partitions: "value" } as const;
  const options = parseOptions("-create --partition=3 --config a=b --config=c=d".split(" "), {
    accepted,
    advice: String,
  });
  expect(Object.fromEntries(options)).toEqual({ create: [], partitions: ["3"], config: ["a=b", "c=d"] });
});

test.each([
  ["kafka-topics.sh --delete --topic a", "--delete is not supported; use `tidemark topics delete TOPIC`"],
  ["kafka-topics --describe --under-replicated-partitions", "use `tidemark topics show`"],
  ["kafka-topics.sh --list", "--bootstrap-server must be specified"],
  ["kafka-topics.sh --list --create", "exactly one of"],
  ["kafka-topics.sh --list --partitions 1", "--partitions requires --create"],
  ["kafka-topics.sh --list --topic (", "regular expression"],
  ["kafka-topics.sh --list orders", 'unexpected argument "orders"'],
  ["kafka-topics.sh --c", "ambiguous"],
  ["kafka-topics.sh --create", "requires --topic"],
  ["kafka-topics.sh --create --topic", "requires a value"],
  ["kafka-topics.sh --create --topic a --topic b", "only once"],
  ["kafka-topics.sh --create --topic a --partitions 0", "must be an integer"],
  ["kafka-storage format -t id --add-scram user", "use `tidemark users --help`"],
  ["kafka-console-producer.sh --topic a", "use `tidemark produce`"],
  ["cub zk-ready zookeeper:2181 10", "use `tidemark health`"],
])("%s is rejected before it connects", (line, message) => expect(run(line)).rejects.toThrow(message));

test("a replaced script names a command that exists", () => {
  const commands = program().commands.map((command) => command.name());
  const named = Object.values(REPLACED_SCRIPTS).flatMap((advice) => /^tidemark (\S+)/.exec(advice)?.[1] ?? []);
  expect(commands).toEqual(expect.arrayContaining(named));
});

test("every API of Kafka that brokers support has its name", () => {
  const directory = path.resolve(import.meta.dirname, "../../common/protocol/apis");
  const apis = readdirSync(directory)
    .filter((file) => /^\d\d-/.test(file))
    .map((file) => /key: (\d+),\s+name: "(\w+)"/.exec(readFileSync(path.join(directory, file), "utf8"))!);
  expect(apis.map(([, key]) => API_NAMES[Number(key)])).toEqual(apis.map(([, , name]) => name));
});

test("a script waits for a live broker, and an unreachable advertised address is not a failure", async () => {
  const brokers = [[], [{ nodeId: 0, host: "127.0.0.1", port: 0, rack: null }]];
  let requests = 0;
  broker = await ScriptedBroker.started();
  broker.on(metadata, () => ({ brokers: brokers[Math.min(requests++, 1)]!, topics: [] }));
  expect(await run(`kafka-broker-api-versions.sh --bootstrap-server ${broker.address}`)).toEqual([
    expect.stringMatching(/^127\.0\.0\.1:0 \(id: 0 rack: null isFenced: false\) -> ERROR: /),
  ]);
});
