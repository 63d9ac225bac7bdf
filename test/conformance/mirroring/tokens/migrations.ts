/* Migrations from a Kafka whose clients obtain tokens: from an OAuth issuer, and as for Amazon MSK. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { appendFileSync, writeFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { createServer, get } from "node:https";
import type { AddressInfo, Server } from "node:net";
import path from "node:path";
import { text } from "node:stream/consumers";
import { authorityOf, processFiles } from "#adapters/tls/testing/certificates.ts";
import { KafkaServer, type KafkaSettings, propertiesOf } from "#testing/kafka.ts";
import { killAtExit, runToSuccess } from "#testing/processes.ts";
import { Run } from "#testing/tidemark.ts";
import { until } from "#testing/until.ts";
import { IdentityAgent } from "../../../../cli/client/tokens/testing/identity-agent.ts";
import { AUDIENCE, CLIENT, TestIssuer } from "../../../harness/oidc/issuer.ts";
import { SMALL_NODE } from "../../../harness/clients/kafka-node.ts";
import type { Command } from "../../../harness/program.ts";
import { print } from "../mirror-process.ts";
import { startServerlessProxy } from "./serverless-proxy.ts";
import type { Setup } from "../setup.ts";

const OAUTH = "org.apache.kafka.common.security.oauthbearer";
const MODULE = `${OAUTH}.OAuthBearerLoginModule required`;
const ENDPOINT = "sasl.oauthbearer.token.endpoint.url";

interface World extends Setup {
  readonly server: KafkaServer;
  readonly issuer: TestIssuer;
  readonly agent: IdentityAgent;
  readonly tls: { readonly cert: string; readonly key: string };
  /** Has the CAs of the issuer and of `tls`. */
  readonly caFile: string;
}

const addressOf = (server: Server): string => `127.0.0.1:${(server.address() as AddressInfo).port}`;

const allowing = (java: Command, urls: readonly string[]): Command => ({
  ...java,
  args: [`-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=${urls.join()}`, ...java.args],
});

function clientFile({ directory }: World, name: string, settings: KafkaSettings): string {
  const file = path.join(directory, `${name}.properties`);
  writeFileSync(file, propertiesOf(settings));
  return file;
}

async function outputOf(run: Run): Promise<string> {
  assert.equal(await run.exit(), 0, run.output);
  return run.output;
}

const oauthSettings = ({ server, issuer, caFile }: World, options: string): KafkaSettings => ({
  "bootstrap.servers": server.address("OAUTH"),
  "security.protocol": "SASL_PLAINTEXT",
  "sasl.mechanism": "OAUTHBEARER",
  "sasl.login.callback.handler.class": `${OAUTH}.OAuthBearerLoginCallbackHandler`,
  [ENDPOINT]: issuer.tokenUrl,
  "sasl.jaas.config": `${MODULE} ${options} ssl.truststore.type="PEM" ssl.truststore.location="${caFile}";`,
});

/** Java and `tidemark` authenticate with the same files, and send the same token requests. */
async function compareWithJava(world: World, issuerFile: string): Promise<void> {
  const requests: string[] = [];
  await using recorder = createServer(world.tls, (request, response) => {
    void text(request).then((form) => {
      requests.push(`${atob(request.headers.authorization!.split(" ")[1]!)} ${new URLSearchParams(form).toString()}`);
      return response.end(JSON.stringify({ access_token: world.issuer.tokens[0] }));
    });
  });
  await once(recorder.listen(0, "127.0.0.1"), "listening");
  const url = `https://${addressOf(recorder)}/token`;
  const common = { ...oauthSettings(world, 'clientId="a b" clientSecret=" c+~*/ " scope="d e%2Ff"'), [ENDPOINT]: url };
  const variants: KafkaSettings[] = [
    {},
    { "sasl.oauthbearer.header.urlencode": "true" },
    { "sasl.oauthbearer.client.credentials.client.id": "id", "sasl.oauthbearer.scope": "api://a/.default" },
    { "sasl.oauthbearer.client.credentials.client.secret": "secret" },
  ];
  const files = [issuerFile, ...variants.map((one, index) => clientFile(world, `${index}`, { ...common, ...one }))];
  for (const file of files) await outputOf(new Run(["topics", "list", "--command-config", file]));
  const ours = requests.splice(0);
  await runToSuccess(allowing(world.kafka, [url, world.issuer.tokenUrl]), ["Authenticate", ...files]);
  assert.deepEqual(ours, requests);
  print(`Java authenticates with the same ${files.length} files, and sends the same requests`);
}

interface Migration {
  readonly topic: string;
  readonly file: string;
  /** Runs between two writes to the source. */
  readonly disturb: (mirror: Run) => Promise<unknown>;
}

/** Returns the output of all commands. */
async function migrate({ server, cluster, agent }: World, { topic, file, disturb }: Migration): Promise<string> {
  const inSource = (...args: string[]): Promise<string> =>
    outputOf(new Run([...args, "--bootstrap", server.address("PLAINTEXT")], { input: "a\nb\n" }));
  const start = (...args: string[]): Run =>
    new Run(["mirror", ...args, "--from-config", file, "--topics", topic], { env: agent.env });
  // The target is open, but a source with IAM counts as protected.
  const target = ["--bootstrap", cluster.bootstrap, "--allow-open"];
  const verify = (): Promise<string> => outputOf(start("verify", "--full", "--timeout", "120", ...target));
  await inSource("topics", "create", topic);
  await inSource("produce", topic);
  await inSource("consume", topic, "--group", topic, "--max", "2");
  const outputs = [await outputOf(start("check"))];
  const mirror = start("run", ...target);
  killAtExit(mirror.process);
  if (process.env["MIRROR_LOG"] !== undefined) mirror.process.stdout?.pipe(process.stdout);
  await mirror.says("mirror started");
  await disturb(mirror);
  await inSource("produce", topic);
  outputs.push(await verify());
  await cluster.command("mirror", "promote", "--yes", topic);
  outputs.push(await verify());
  assert.deepEqual(await cluster.values(topic), ["a", "b", "a", "b"]);
  mirror.process.kill();
  outputs.push(await outputOf(mirror));
  print(`${topic}: checked, copied, promoted and verified`);
  return outputs.join("");
}

async function migrateWithOauth(world: World): Promise<void> {
  const { issuer } = world;
  const client = `clientId="${CLIENT.id}" clientSecret="${CLIENT.secret}" scope="kafka"`;
  const file = clientFile(world, "oauth", oauthSettings(world, client));
  await compareWithJava(world, file);
  issuer.tokenLifetimeSeconds = 10;
  const disturb = async (mirror: Run): Promise<void> => {
    issuer.isDown = true;
    await until("the mirror logs the outage", () => mirror.output.includes("cannot get a token"));
    issuer.isDown = false;
  };
  const output = await migrate(world, { topic: "oauth", file, disturb });
  for (const secret of [CLIENT.secret, ...issuer.tokens]) assert(!output.includes(secret), "a secret was printed");
}

async function migrateWithIam(world: World, bootstrap: string): Promise<void> {
  const { agent } = world;
  const file = clientFile(world, "iam", {
    "bootstrap.servers": bootstrap,
    "security.protocol": "SASL_SSL",
    "ssl.truststore.type": "PEM",
    "ssl.truststore.location": world.caFile,
    "sasl.mechanism": "AWS_MSK_IAM",
    "sasl.jaas.config": "software.amazon.msk.auth.iam.IAMLoginModule required;",
  });
  // Credentials that expire this soon are renewed for every re-authentication, which changes the principal.
  const renewal = setInterval(() => void (agent.expiresAtMs = Date.now() + 120_000), 100).unref();
  const disturb = (): Promise<unknown> => {
    const wantedCount = agent.issuedCount + 6;
    return until("the principal changes", () => agent.issuedCount >= wantedCount);
  };
  const output = await migrate(world, { topic: "iam", file, disturb });
  clearInterval(renewal);
  assert.match(output, /IAM policies are not copied.*does not support DescribeLogDirs/s);
  assert.match(output, /Not compared: .*IAM policies/);
  assert.doesNotMatch(output, new RegExp(`secret-of-|X-Amz|${btoa("https://kafk")}`));
}

const brokerSettings = (issuer: TestIssuer, jwksUrl: string): KafkaSettings => ({
  ...SMALL_NODE,
  "sasl.enabled.mechanisms": "OAUTHBEARER",
  "connections.max.reauth.ms": 10_000,
  "sasl.oauthbearer.jwks.endpoint.url": jwksUrl,
  "sasl.oauthbearer.expected.audience": AUDIENCE,
  "sasl.oauthbearer.expected.issuer": issuer.url,
  "listener.name.oauth.oauthbearer.sasl.jaas.config": `${MODULE};`,
  "listener.name.oauth.oauthbearer.sasl.server.callback.handler.class": `${OAUTH}.OAuthBearerValidatorCallbackHandler`,
  "listener.name.iam.oauthbearer.sasl.jaas.config": `${MODULE};`,
  "listener.name.iam.oauthbearer.sasl.server.callback.handler.class": "IamValidator",
});

export async function migrateWithTokens(setup: Setup): Promise<void> {
  const { kafka, directory, cluster } = setup;
  await using stack = new AsyncDisposableStack();
  const issuer = stack.adopt(await TestIssuer.start(), (started) => started.close());
  const agent = stack.use(await IdentityAgent.start());
  const { chain: cert, key, authorities } = await processFiles(await authorityOf("source"));
  const [caFile, jwksFile] = [path.join(directory, "ca.crt"), path.join(directory, "jwks.json")];
  writeFileSync(caFile, `${issuer.ca}\n${authorities}`);
  const [jwks] = await once(get(issuer.oauth.jwksUrl, { ca: issuer.ca }), "response");
  writeFileSync(jwksFile, await text(jwks as IncomingMessage));
  const listeners = { PLAINTEXT: "PLAINTEXT", OAUTH: "SASL_PLAINTEXT", IAM: "SASL_PLAINTEXT" };
  const settings = brokerSettings(issuer, `file:${jwksFile}`);
  const server = (await KafkaServer.format(kafka, { directory, servers: 1, listeners, settings }))[0]!;
  const proxy = await startServerlessProxy(server.ports["IAM"]!, { cert, key });
  stack.defer(() => void proxy.close());
  const direct = ["PLAINTEXT", "OAUTH"].map((name) => `${name}://${server.address(name)}`);
  const advertised = { "advertised.listeners": [...direct, `IAM://${addressOf(proxy)}`].join() };
  appendFileSync(path.join(directory, `${server.id}`, "server.properties"), propertiesOf(advertised));
  const child = server.start(allowing(kafka, [`file:${jwksFile}`]));
  stack.defer(() => void child.kill("SIGKILL"));
  await cluster.start();
  await until("Kafka is ready", async () => {
    assert.equal(child.exitCode, null, server.log());
    return (await new Run(["topics", "list", "--bootstrap", server.address("PLAINTEXT")]).exit()) === 0;
  });
  const world = { ...setup, server, issuer, agent, tls: { cert, key }, caFile };
  await migrateWithIam(world, addressOf(proxy));
  await migrateWithOauth(world);
}
