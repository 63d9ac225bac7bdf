import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { newCertificate } from "#adapters/tls/authority.ts";
import { authorityOf, thisHour } from "#adapters/tls/testing/certificates.ts";
import { Producer, stringSerializers } from "@platformatic/kafka";
import { Kafka, type KafkaConfig, logLevel } from "kafkajs";
import { until } from "#testing/until.ts";
import { TokenMaker } from "../../broker/security/testing/token-maker.ts";
import { withAdmin } from "../harness/clients/with-admin.ts";
import { customResource } from "../harness/custom-resource.ts";
import { LiveSite } from "../harness/live-site.ts";

let site: LiveSite;

beforeEach(() => {
  site = new LiveSite();
});
afterEach(() => site.dispose());

/** Starts one broker whose listener is as described. JSON is YAML. */
async function start(listener: object, spec: object = {}): Promise<void> {
  const file = path.join(site.folder, "cluster.yaml");
  const cluster = { replicas: 1, listeners: [{ port: 9092, ...listener }], authorization: {}, ...spec };
  const resource = customResource("Cluster", { name: "closed" }, cluster);
  writeFileSync(file, JSON.stringify(resource));
  await site.started("-f", file, "--port", "0");
}

const topicsSeenWith = async (options: Partial<KafkaConfig>): Promise<string[]> => {
  const brokers = site.clusterFile().bootstrap.split(",");
  const kafka = new Kafka({ brokers, ...options, logLevel: logLevel.NOTHING, retry: { retries: 0 } });
  return await withAdmin(kafka, (admin) => admin.listTopics());
};

test("a client is whom its token names, and commands take one from a file", async () => {
  const maker = new TokenMaker("RS256");
  await start({ authentication: { oauth: { issuer: "i", audience: "orders", jwks: { keys: [maker.jwk] } } } });
  const seconds = Date.now() / 1000;
  const tokenFor = (sub: string) => maker.token({ iss: "i", aud: "orders", sub, iat: seconds, exp: seconds + 600 });
  for (const topic of ["orders", "secrets"]) await site.json("topics", "create", topic);
  await site.json("acls", "add", "billing", "read", "--topic", "orders");
  const oauthBearerProvider = async () => ({ value: tokenFor("billing") });
  expect(await topicsSeenWith({ sasl: { mechanism: "oauthbearer", oauthBearerProvider } })).toEqual(["orders"]);

  const [token, config] = ["token", "token.properties"].map((name) => path.join(site.folder, name)) as [string, string];
  const url = `sasl.oauthbearer.token.endpoint.url=file://${token}`;
  writeFileSync(config, `security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\n${url}\n`);
  writeFileSync(token, tokenFor("billing"));
  const seen = (await site.json("topics", "list", "--command-config", config)) as { name: string }[];
  expect(seen.map(({ name }) => name)).toEqual(["orders"]);
  writeFileSync(token, tokenFor("admin"));
  const refused = await site.run(["topics", "list", "--data", site.folder, "--command-config", config]).told();
  expect(refused).toMatchObject({ code: 1, err: expect.stringContaining("the broker rejected the token") });
});

test("a client is whom its certificate names, and administrators come by one", async () => {
  const clients = await authorityOf("clients");
  const certificates = { authorities: clients.certificate, mappingRules: ["RULE:^CN=(.*)$/$1/"] };
  const superUsers = ["User:ops"];
  await start({ tls: {}, authentication: { certificates } }, { authorization: { superUsers } });
  const pairFor = (name: string) => newCertificate(clients, { name, hosts: [], validity: thisHour() });
  const config = path.join(site.folder, "ops.properties");
  const ops = await pairFor("ops");
  writeFileSync(path.join(site.folder, "ops.pem"), ops.certificate + ops.key);
  const trust = "ssl.truststore.type=PEM\nssl.truststore.location=tls/ca.crt\n";
  writeFileSync(config, `security.protocol=SSL\n${trust}ssl.keystore.type=PEM\nssl.keystore.location=ops.pem\n`);
  for (const topic of ["orders", "secrets"]) await site.json("topics", "create", topic, "--command-config", config);
  await site.json("acls", "add", "billing", "read", "--topic", "orders", "--command-config", config);
  const { certificate: cert, key } = await pairFor("billing");
  const ssl = { rejectUnauthorized: false };
  expect(await topicsSeenWith({ ssl: { ...ssl, cert, key } })).toEqual(["orders"]);
  await expect(topicsSeenWith({ ssl })).rejects.toThrow();
  await expect(topicsSeenWith({})).rejects.toThrow();
  const log = (): string => readFileSync(path.join(site.folder, "logs", "broker-0.log"), "utf8");
  await until("the broker logs the plaintext client", () => log().includes("connected without TLS"));
  expect(log()).toMatch(/client presented no certificate.*security.protocol=SSL; a client certificate/);
});

test("a producer that re-authenticates repeatedly keeps writing without an error", async () => {
  await start({ authentication: {} }, { config: { "connections.max.reauth.ms": 2500 } });
  await site.json("topics", "create", "orders");
  const password = readFileSync(path.join(site.folder, "admin-password"), "utf8").trim();
  const producer = new Producer({
    clientId: "renewing",
    bootstrapBrokers: site.clusterFile().bootstrap.split(","),
    sasl: { mechanism: "SCRAM-SHA-512", username: "admin", password },
    serializers: stringSerializers,
    retries: 0,
  });
  const endMs = performance.now() + 6000;
  let sent = 0;
  for (; performance.now() < endMs; sent++) {
    await producer.send({ messages: [{ topic: "orders", value: String(sent) }] });
  }
  await producer.close();
  expect(await site.consume("orders")).toHaveLength(sent);
});
