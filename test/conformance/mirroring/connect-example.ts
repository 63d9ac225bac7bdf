/* Reads examples/connect.yaml, so that the tests run what users copy. */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { parseAllDocuments } from "yaml";
import type { KafkaSettings } from "#testing/kafka.ts";
import { CLUSTER } from "../../harness/clients/access.ts";
import { ofMaven } from "../../harness/clients/installers.ts";
import { type Command, run } from "../../harness/program.ts";
import { root } from "../../harness/root.ts";
import { print } from "./mirror-process.ts";

interface Resource {
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly spec: Readonly<Record<string, unknown>> & { readonly config?: KafkaSettings };
}

const resourcesOf = (...kinds: readonly string[]): Resource[] =>
  parseAllDocuments(readFileSync(path.join(root, "examples/connect.yaml"), "utf8"))
    .map((document) => document.toJS() as Resource)
    .filter(({ kind }) => kinds.includes(kind));

/** The User and the Topics, for the Cluster of the tests. */
export const exampleResources = (): string =>
  resourcesOf("User", "Topic")
    .map((resource) => JSON.stringify({ ...resource, spec: { ...resource.spec, clusterRef: { name: CLUSTER } } }))
    .join("\n---\n");

/** The worker's properties that the KafkaConnect sets, without its address and credentials. */
export function exampleWorker(): KafkaSettings {
  const { spec } = resourcesOf("KafkaConnect")[0]!;
  return {
    ...spec.config,
    "group.id": String(spec["groupId"]),
    "config.storage.topic": String(spec["configStorageTopic"]),
    "offset.storage.topic": String(spec["offsetStorageTopic"]),
    "status.storage.topic": String(spec["statusStorageTopic"]),
  };
}

export function exampleConnector(): KafkaSettings {
  const { spec } = resourcesOf("KafkaConnector")[0]!;
  return { ...spec.config, "connector.class": String(spec["class"]) };
}

async function strimziParser(): Promise<Command> {
  const installed = await ofMaven("strimzi", ["ParseResources"]);
  if (!installed.ok) throw new Error(`this test needs Java and Maven: ${installed.reason}`);
  return installed.command;
}

/** Strimzi's operator is not available to the tests, but its model classes are. */
export async function parseExample(directory: string): Promise<void> {
  const [connect, connector] = resourcesOf("KafkaConnect", "KafkaConnector");
  const misspelled = { ...connect, spec: { ...connect?.spec, bootstrapServers: undefined, tls: { trusted: [] } } };
  const file = path.join(directory, "resources.json");
  writeFileSync(file, JSON.stringify([connect, connector, misspelled]));
  const { out } = await run(await strimziParser(), [file], 300_000);
  assert.deepEqual(out.trim().split("\n"), ["[]", "[]", "[missing spec.bootstrapServers, unknown spec.tls.trusted]"]);
  print("Strimzi's model knows every field of the example");
}
