import { afterEach, beforeEach, expect, jest, test } from "@jest/globals";
import { readFileSync } from "node:fs";
import path from "node:path";
import { connect, type TLSSocket } from "node:tls";
import { nodeHttp } from "#adapters/node-http.ts";
import { authoritiesIn, filesOf, renewedCertificate } from "#adapters/tls/renewal.ts";
import { processHostOf } from "#contract/process-host.ts";
import { propertiesIn } from "#contract/properties-parser.ts";
import { Kafka, logLevel } from "kafkajs";
import { until } from "#testing/until.ts";
import { writeSecretFile } from "../../cli/local/files.ts";
import { byKey, linesOf, LiveSite } from "../harness/live-site.ts";

jest.setTimeout(240_000);

let site: LiveSite;

beforeEach(() => {
  site = new LiveSite();
});
afterEach(() => site.dispose());

const inFolder = (...parts: string[]): string => readFileSync(path.join(site.folder, ...parts), "utf8");

function kafkaPort(broker: number): number {
  return Number(site.clusterFile().brokers[broker]?.kafka.split(":")[1]);
}

/** Serial number of the certificate that a broker shows to clients. */
async function shownBy(port: number): Promise<string> {
  const socket: TLSSocket = connect({ host: "127.0.0.1", port, ca: inFolder("tls", "ca.crt") });
  await new Promise<void>((resolve, reject) => socket.once("secureConnect", resolve).once("error", reject));
  const { serialNumber } = socket.getPeerCertificate();
  socket.destroy();
  return serialNumber;
}

test("after `up --secure` clients, brokers and the HTTP API speak TLS for good, and clients log in", async () => {
  const first = await site.started("--secure", "--http-port", "0");
  const file = path.join(site.folder, "client.properties");
  expect(propertiesIn(readFileSync(file, "utf8")).get("security.protocol")).toBe("SASL_SSL");
  expect(first.out).toContain(`  command-config ${file}\n`);
  await site.json("topics", "create", "cities", "--partitions", "2");
  const lines = linesOf(200);
  await site.produce("cities", lines);
  expect(byKey(await site.consume("cities"))).toEqual(byKey(lines));

  // Without the data folder the command needs the file.
  const bootstrap = propertiesIn(inFolder("client.properties")).get("bootstrap.servers") ?? "";
  const elsewhere = ["topics", "list", "--bootstrap", bootstrap];
  expect(await site.run([...elsewhere, "--command-config", file]).told()).toMatchObject({ code: 0 });
  const plain = await site.run(elsewhere).told();
  expect(plain).toMatchObject({ code: 1, err: expect.stringContaining("--command-config") });

  // Between processes plaintext is refused, even with the token. Metrics need neither.
  const { api, http } = site.clusterFile().brokers[0] ?? {};
  const headers = { "content-type": "application/json", authorization: `Bearer ${inFolder("token").trim()}` };
  const post = () => fetch(`${http}/v1/controller`, { method: "POST", headers, body: "{}" });
  await until(async () => (await post()).status === 401);
  expect(await (await post()).text()).toContain("plaintext is rejected");
  expect((await fetch(`${http}/metrics`)).status).toBe(200);

  expect(api).toMatch(/^https:/);
  expect(await (await fetch((api ?? "").replace("https", "http"))).text()).toBe("this port accepts https only");
  await until(() => inFolder("logs", "broker-0.log").includes('"needs":"an https:// URL"'));
  const { port } = new URL(api ?? "");
  const topics = await new Promise<string>((resolve, reject) => {
    const createConnection = () => connect({ host: "127.0.0.1", port: Number(port), ca: inFolder("tls", "ca.crt") });
    const auth = `admin:${inFolder("admin-password").trim()}`;
    const call = nodeHttp.get({ host: "127.0.0.1", port, path: "/topics", auth, createConnection }, (response) => {
      response.setEncoding("utf8").once("data", resolve);
    });
    call.once("error", reject);
  });
  expect(JSON.parse(topics)).toContain("cities");

  site.killBroker(0);
  await until(async () => (await site.isWhole()) && site.clusterFile().brokers[0]?.pid !== null);
  expect(await site.stop(first)).toBe(0);
  const again = await site.started();
  expect(again.out).toContain(`  command-config ${file}\n`);
  expect(byKey(await site.consume("cities"))).toEqual(byKey(lines));
});

test("while a certificate is renewed, open connections continue and new ones get the new certificate", async () => {
  await site.started("--secure");
  await site.json("topics", "create", "orders", "--partitions", "1");
  const { bootstrap } = site.clusterFile();
  const kafka = new Kafka({
    brokers: bootstrap.split(","),
    ssl: { ca: inFolder("tls", "ca.crt") },
    sasl: { mechanism: "scram-sha-256", username: "admin", password: inFolder("admin-password").trim() },
    logLevel: logLevel.NOTHING,
    retry: { retries: 0 },
  });
  const producer = kafka.producer();
  let cuts = 0;
  producer.on(producer.events.DISCONNECT, () => cuts++);
  await producer.connect();
  const port = kafkaPort(0);
  const before = await shownBy(port);
  const authorities = authoritiesIn(inFolder("tls", "authorities.pem"));
  const hosts = [processHostOf("local"), "localhost", "127.0.0.1", "::1"];
  const renewed = filesOf(
    await renewedCertificate(null, { authorities, name: "local", hosts, nowMs: Date.now() }),
    authorities,
  );
  writeSecretFile(path.join(site.folder, "tls", "tls.crt"), renewed.chain.trimEnd());
  let sent = 0;
  const send = () => producer.send({ topic: "orders", messages: [{ value: String(sent++) }] });
  // Only the certificate has changed: the brokers keep the earlier pair.
  const halfMs = performance.now();
  while (performance.now() - halfMs < 6000) await send();
  expect(await shownBy(port)).toBe(before);
  writeSecretFile(path.join(site.folder, "tls", "tls.key"), renewed.key.trimEnd());
  await until(async () => {
    await send();
    return (await shownBy(port)) !== before;
  });
  await send();
  expect(cuts).toBe(0);
  await producer.disconnect();
  expect(await site.consume("orders")).toHaveLength(sent);
});
