import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import path from "node:path";
import kafkajs, { type AclEntry, Kafka, logLevel } from "kafkajs";
import { propertiesOf } from "#testing/kafka.ts";
import { Run } from "#testing/tidemark.ts";
import { KafkaNode, SMALL_NODE } from "../../harness/clients/kafka-node.ts";
import type { Setup } from "./setup.ts";
import { startZooKeeper } from "./zookeeper.ts";

const PASSWORD = "password-of-every-user";
export const CLIENT = { logLevel: logLevel.NOTHING, retry: { retries: 10 } } as const;
export const SHOP = { mechanism: "scram-sha-512", username: "shop", password: PASSWORD } as const;
const SCRAM_LOGIN = "org.apache.kafka.common.security.scram.ScramLoginModule required";

/** A `*` at the end of the name makes it a prefix. */
export const allow = (
  user: "mirror" | "shop",
  operation: keyof typeof kafkajs.AclOperationTypes,
  [type, name]: readonly [keyof typeof kafkajs.AclResourceTypes, string],
): AclEntry => ({
  principal: `User:${user}`,
  host: "*",
  permissionType: kafkajs.AclPermissionTypes.ALLOW,
  operation: kafkajs.AclOperationTypes[operation],
  resourceType: kafkajs.AclResourceTypes[type],
  resourceName: name.replace(/\*$/, ""),
  resourcePatternType: kafkajs.ResourcePatternTypes[name.endsWith("*") ? "PREFIXED" : "LITERAL"],
});

/** A Kafka of one node with an authorizer, and with the SCRAM users `mirror` and `shop`. */
export interface SecuredSource extends AsyncDisposable {
  /** Its clients are superusers. */
  readonly node: KafkaNode;
  readonly shop: Kafka;
  /** The options with which `tidemark mirror` connects as the user `mirror`. */
  readonly options: readonly string[];
  readonly passwordFile: string;
  /** Restarts Kafka and its ZooKeeper. */
  restart(): Promise<void>;
}

export async function startSecuredSource({ kafka, directory }: Setup, hasZooKeeper: boolean): Promise<SecuredSource> {
  const zooKeeper = hasZooKeeper ? await startZooKeeper(kafka, directory) : undefined;
  const settings = { ...SMALL_NODE, "zookeeper.connection.timeout.ms": 120_000 };
  const node = await KafkaNode.start(kafka, directory, { isClosed: true, settings, zooKeeper: zooKeeper?.address });
  const passwordFile = path.join(directory, "password");
  writeFileSync(passwordFile, PASSWORD);
  for (const user of ["mirror", "shop"]) {
    const run = new Run(["users", "create", user, "--password-file", passwordFile, "--bootstrap", node.bootstrap]);
    assert.equal(await run.exit(), 0, run.output);
  }
  const file = path.join(directory, "kafka.properties");
  const login = {
    "bootstrap.servers": node.closed,
    "security.protocol": "SASL_PLAINTEXT",
    "sasl.mechanism": "SCRAM-SHA-512",
    "sasl.jaas.config": `${SCRAM_LOGIN} username="mirror" password="${PASSWORD}";`,
  };
  writeFileSync(file, propertiesOf(login));
  return {
    node,
    shop: new Kafka({ ...CLIENT, brokers: [node.closed], sasl: SHOP }),
    options: ["--from-config", file],
    passwordFile,
    restart: () => node.restart(async () => await zooKeeper?.restart()),
    [Symbol.asyncDispose]: () => node.stop(),
  };
}
