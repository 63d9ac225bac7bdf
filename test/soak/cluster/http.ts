import assert from "node:assert/strict";
import { caCertificatesOf } from "../../../cli/local/tls-files.ts";
import { ConsoleClient, type Reply } from "../../../console/server/testing/console-client.ts";
import { type Cycle, step } from "./cycle.ts";

const TOUCH_INTERVAL_MS = 1000;

async function expectStatus(request: Promise<Reply>, accepted: readonly number[] = [200]): Promise<Reply> {
  const reply = await request;
  assert.ok(accepted.includes(reply.status), `status ${reply.status}: ${String(reply.bytes)}`);
  return reply;
}

/** Registers, reads and deletes a schema, and writes and reads records. Each request has its own TLS connection. */
export async function churnHttp({ deployment, login, name, number }: Cycle): Promise<void> {
  // Always one broker, because the short form needs growth in every cycle.
  const client = new ConsoleClient(deployment.cluster.brokers[0]!.api!, { ca: caCertificatesOf(deployment.data)! });
  const authorization = `Basic ${btoa(`${login.username}:${login.password}`)}`;
  const send = (route: string, body?: { type: string; value: object }): Promise<Reply> => {
    const [method, path] = route.split(" ") as [string, string];
    const headers = { authorization, ...(body && { "content-type": body.type }) };
    const request = client.request(path, { method, headers, ...(body && { body: JSON.stringify(body.value) }) });
    return expectStatus(request, method === "DELETE" ? [200, 404] : [200]);
  };
  const value = [
    { schemaType: "AVRO", schema: JSON.stringify({ type: "record", name: `R${number}`, fields: [] }) },
    { schemaType: "PROTOBUF", schema: `syntax = "proto3"; message M${number} { string id = 1; }` },
    { schemaType: "JSON", schema: JSON.stringify({ type: "object", title: name }) },
  ][number % 3]!;
  const subject = `/subjects/${name}-value`;
  await step("register a schema", async () => {
    const { bytes } = await send(`POST ${subject}/versions`, { type: "application/json", value });
    await send(`GET /schemas/ids/${(JSON.parse(String(bytes)) as { id: number }).id}`);
  });
  await step("delete a subject", () => send(`DELETE ${subject}`).then(() => send(`DELETE ${subject}?permanent=true`)));
  await step("write and read over HTTP", async () => {
    await send(`POST /topics/${name}/records`, { type: "application/x-ndjson", value: { value: name } });
    await send(`GET /topics/${name}/records`);
  });
}

/** Logs in, and views the cluster and a record. Every second session is left to expire. */
export async function visitConsole({ deployment, login, name, number }: Cycle): Promise<void> {
  const browser = new ConsoleClient(deployment.consoleUrl);
  await expectStatus(browser.login({ kind: "password", username: login.username, password: login.password }));
  const live = await browser.stream("live.follow");
  // As a browser does. On a busy machine, a visit outlasts the shortened idle timeout.
  const activity = setInterval(() => void browser.call("session.touch").catch(() => undefined), TOUCH_INTERVAL_MS);
  try {
    await live.next();
    await expectStatus(browser.call("topics.partitions", { name, mayDescribeCluster: false }));
    await expectStatus(browser.call("records.describe", { topic: name, partition: 0, offset: 0 }));
  } finally {
    clearInterval(activity);
    live.close();
  }
  if (number % 2 === 0) await expectStatus(browser.call("session.logout"));
}
