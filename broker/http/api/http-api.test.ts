import { type IncomingMessage, request, ServerResponse } from "node:http";
import { connect } from "node:net";
import { json } from "node:stream/consumers";
import { afterEach, beforeEach, describe, expect, jest, test } from "@jest/globals";
import { listenApi } from "#adapters/api-listener.ts";
import { leaderEpoch, offset } from "#base/ids.ts";
import { settle } from "#base/testing/fake-clock.ts";
import { OFFSETS_TOPIC } from "#contract/internal-topics.ts";
import type { FakeReplica } from "../../testing/fake-replica.ts";
import { addTenantUser } from "../../testing/tenant-users.ts";
import { brokerRow, idOf } from "../../testing/test-broker.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { World } from "./testing/world.ts";

let world: World;

beforeEach(async () => {
  world = new World();
  world.listener = await listenApi({ host: "127.0.0.1", port: 0 }, (...call) => world.api.handle(...call));
});

afterEach(async () => {
  world.isOver = true;
  for (const socket of world.sockets) socket.destroy();
  await world.listener.close(0);
  expect(world.broker.bugs).toEqual([]);
});

/** Without the connection being kept: nothing is left open for the end of the test. */
async function get(path: string, headers: Record<string, string> = {}): Promise<{ status: number; body: unknown }> {
  const response = await fetch(`${world.url}${path}`, { headers: { ...headers, connection: "close" } });
  return { status: response.status, body: await response.json() };
}

/** As a browser asks: `fetch` of Node keeps such headers for itself. */
const answerTo = (path: string, headers: Record<string, string>): Promise<{ status: number; text: string }> =>
  new Promise((resolve) => {
    request(`${world.url}${path}`, { headers, agent: false }, (response) => {
      let text = "";
      response.setEncoding("utf8").on("data", (chunk: string) => (text += chunk));
      response.on("end", () => resolve({ status: response.statusCode ?? 0, text }));
    }).end();
  });

const statusOf = async (path: string, headers: Record<string, string>): Promise<number> =>
  (await answerTo(path, headers)).status;

describe("routing", () => {
  const send = (method: string, path: string): Promise<IncomingMessage> =>
    new Promise((resolve) => void request(world.url, { method, path, agent: false }, resolve).end());

  test("path parameters are extracted and unescaped", async () => {
    expect(await get("/topics/%6frders/partitions/%30")).toMatchObject({ status: 200, body: { partition: 0 } });
    expect((await get("/topics/orders%2Fpartitions")).body).toMatchObject({ error_code: 40401 });
  });

  test.each([
    "/topic",
    "/Topics",
    "/topics/",
    "/topics//events",
    "/topics/%zz",
    "/topics/t/events/",
    "//topics",
    "*",
    "/topics#",
    "/topics\\orders?#",
    "http://localhost/topics",
  ])("%j matches no route", async (path) => {
    expect(await json(await send("GET", path))).toEqual({ error_code: 404, message: "HTTP 404 Not Found" });
  });

  test.each(["HEAD", "OPTIONS", "PUT"])("%s gets status 405 with the allowed methods", async (method) => {
    const { statusCode, headers } = await send(method, "/topics/orders/records");
    expect([statusCode, headers.allow]).toEqual([405, "GET, POST"]);
  });
});

describe("a stream of events", () => {
  test("shows that it lives while nothing comes", async () => {
    const client = world.open("/topics/orders/events");
    await world.until(() => client.text.includes("id: 0\n\n"));
    await world.until(() => client.text.endsWith("\n\n:\n\n"), 1000);
    world.append("1");
    await world.until(() => client.text.includes('"value":1}'));
    expect(client.isClosed).toBe(false);
  });

  test("is closed when its client takes nothing for a minute, and holds nothing for it meanwhile", async () => {
    const large = JSON.stringify("x".repeat(500_000));
    for (let record = 0; record < 60; record++) world.append(large);
    const client = world.open("/topics/orders/events?from=beginning");
    client.socket.pause();
    await world.until(() => world.counted("tidemark_http_readers") === 1);
    await world.until(() => world.counted("tidemark_http_stalled_readers_total") === 1, 5000);
    expect(world.counted("tidemark_http_readers")).toBe(0);
    expect(world.counted("tidemark_http_records_total")).toBeLessThan(60);
  });

  test("is not begun while others have not taken what they were given", async () => {
    world.append(JSON.stringify("x".repeat(12_000_000)));
    const slow = Array.from({ length: 6 }, () => world.open("/topics/orders/events?from=beginning"));
    for (const { socket } of slow) socket.pause();
    await world.until(() => world.counted("tidemark_http_records_total") === 6);
    expect(await get("/topics/orders/records")).toMatchObject({ status: 503, body: { error_code: 50_003 } });
    for (const { socket } of slow) socket.destroy();
    await world.until(() => world.counted("tidemark_http_readers") === 0);
    expect(await statusOf("/topics/orders/records?from=end", {})).toBe(200);
  });

  test("tells of records that were deleted before it came to them, and goes on behind", async () => {
    world.append("1", "2", "3");
    world.append("4");
    world.replica.deleteRecords(3 as never, { timeoutMs: 0 }, () => {});
    const hung = await fetch(`${world.url}/topics/orders/events`, { headers: { "last-event-id": "1" } });
    const reader = hung.body!.pipeThrough(new TextDecoderStream() as never).getReader();
    let text = "";
    while (!text.includes('"value":4}')) {
      const reading = reader.read();
      await world.until(() => true);
      await world.broker.clock.advance(100);
      text += String((await reading).value);
    }
    expect(text).toContain('event: gap\ndata: {"partition":0,"from":1,"to":3}\n\n');
    await reader.cancel();
  });

  test("reports a truncation whose offsets were reused, and continues at the divergence", async () => {
    world.append("1");
    // The fake cannot truncate, so it has the new records already, while it reports their offsets in epoch 0.
    world.replica.leaderEpoch = leaderEpoch(1);
    world.append("2", "3");
    world.replica.leaderEpoch = leaderEpoch(0);
    const client = world.open("/topics/orders/events");
    await world.until(() => client.text.includes("id: 3\n\n"));
    world.replica.epochEnds.set(leaderEpoch(0), { epoch: leaderEpoch(0), endOffset: offset(1) });
    world.replica.leaderEpoch = leaderEpoch(1);
    world.replica.notify();
    await world.until(() => client.text.includes('"offset":2'));
    expect(client.text).toContain('event: gap\ndata: {"partition":0,"from":3,"to":1,"truncated":true}\n\n');
    expect(client.text).toMatch(/id: 1\n\nid: 2\ndata: {"partition":0,"offset":1/);
  });

  test("ends with a word when its topic is deleted", async () => {
    const client = world.open("/topics/orders/events");
    await world.until(() => client.text.includes("id: 0\n\n"));
    world.broker.apply({ deletions: [{ topicId: idOf(1), name: "orders", waitingFor: [] }] });
    await world.until(() => client.isClosed, 100);
    expect(client.text).toContain('event: error\ndata: {"error_code":40401,"message":"Topic not found."}\n\n');
  });

  test("ends with a word when the broker stops; what comes then is sent elsewhere", async () => {
    const client = world.open("/topics/orders/events");
    await world.until(() => client.text.includes("id: 0\n\n"));
    world.api.stop();
    await world.until(() => client.isClosed);
    expect(client.text).toContain('event: error\ndata: {"error_code":50003,"message":"this broker is shutting down;');
    expect(await get("/topics")).toMatchObject({ status: 503, body: { error_code: 50_003 } });
  });
});

describe("a reader", () => {
  test("is told of a batch that cannot be opened, and of nothing behind it", async () => {
    world.append("1");
    const broken = buildBatch([{ value: "x".repeat(100), timestamp: 1 }], { compression: "gzip" });
    broken.fill(0, 80);
    world.replica.append(broken);
    world.replica.commit();
    const client = world.open("/topics/orders/records?from=1&partition=0");
    await world.until(() => client.text.includes("error_code"));
    expect(client.text).toContain('{"error":{"error_code":50002,"message":"cannot decompress or parse a batch: ');
  });

  test("uncorks its response before the end, because Node 26.0 would lose the last records", async () => {
    const { end } = ServerResponse.prototype;
    let corks: number | null = null;
    const spy = jest.spyOn(ServerResponse.prototype, "end").mockImplementation(function (this: ServerResponse) {
      corks = this.writableCorked;
      return Reflect.apply(end, this, []);
    });
    world.append("1");
    world.open("/topics/orders/records");
    await world.until(() => corks !== null);
    spy.mockRestore();
    expect(corks).toBe(0);
  });

  test("sees committed records only", async () => {
    world.append("1");
    world.replica.append(buildBatch([{ value: "2", timestamp: 1 }]));
    const client = world.open("/topics/orders/events?from=beginning");
    await world.until(() => client.text.includes('"value":1}'));
    await world.broker.clock.advance(2000);
    expect(client.text).not.toContain('"value":2}');
    world.replica.commit();
    await world.until(() => client.text.includes('"value":2}'));
  });

  test("does not wait for an end offset that the log has lost", async () => {
    world.append("1");
    // The fake cannot truncate, so only its high watermark includes the lost record.
    world.replica.commit(offset(2));
    const client = world.open("/topics/orders/records");
    await world.until(() => client.text.includes('"value":1}'));
    world.replica.commit(offset(1));
    await world.until(() => client.text.endsWith("0\r\n\r\n"), 500);
    expect(client.text).not.toContain("error");
  });

  test("of a group reports a truncation below the committed offset, and continues at the divergence", async () => {
    const [offsets] = world.broker.addTopic({ name: OFFSETS_TOPIC, id: 2 });
    world.broker.context.groups.refresh();
    const read = async (): Promise<string> => {
      const client = world.open("/topics/orders/records?group=g&commit=sent");
      await world.until(() => {
        offsets!.commit();
        return client.text.endsWith("0\r\n\r\n");
      });
      return client.text;
    };
    const lostEpoch = world.replica.leaderEpoch;
    world.append("1");
    world.append("9");
    await read();
    // The new record restores the end offset, so only the leader epoch shows the loss.
    world.replica.kept.pop();
    world.replica.epochEnds.set(lostEpoch, { epoch: lostEpoch, endOffset: offset(1) });
    world.replica.leaderEpoch = leaderEpoch(lostEpoch + 1);
    world.append("2");
    expect(await read()).toMatch(/{"gap":{"partition":0,"from":2,"to":1,"truncated":true}}.*"value":2}/s);
    expect(await read()).not.toMatch(/"gap"|"value"/);
  });

  test("of a partition without a leader waits for one", async () => {
    world.replica.role = "follower";
    const client = world.open("/topics/orders/records");
    await world.broker.clock.advance(1000);
    world.replica.role = "leader";
    world.append("1");
    await world.until(() => client.text.includes('"value":1}'));
    expect(client.text).not.toContain("error");
  });
});

describe("a reader's group", () => {
  const RECORDS = "/topics/orders/records?group=g";
  const CONFIRMED = `${RECORDS}&commit=confirmed`;
  const EVENTS = "/topics/orders/events?group=g";
  let offsetsLog: FakeReplica;

  beforeEach(() => {
    offsetsLog = world.broker.addTopic({ name: OFFSETS_TOPIC, id: 2 })[0]!;
    world.broker.context.groups.refresh();
    world.append("0", "1", "2");
  });

  const until = (condition: () => boolean, stepMs?: number): Promise<void> =>
    world.until(() => (offsetsLog.commit(), condition()), stepMs);

  async function ask(path: string, headers: Record<string, string> = {}, body?: unknown) {
    let isDone = false;
    const sent = body === undefined ? {} : { method: "POST", body: JSON.stringify(body) };
    const answer = fetch(`${world.url}${path}`, { ...sent, headers: { ...headers, connection: "close" } })
      .then(async (response) => ({ status: response.status, text: await response.text() }))
      .finally(() => (isDone = true));
    await until(() => isDone, 1);
    return answer;
  }

  const valuesAt = async (path: string, headers?: Record<string, string>): Promise<number[]> =>
    Array.from((await ask(path, headers)).text.matchAll(/"value":(\d+)/g), ([, value]) => Number(value));
  const commit = (body: unknown) =>
    ask("/topics/orders/groups/g/offsets", { "content-type": "application/json" }, body);
  const at = (offset: number) => ({ offsets: [{ partition: 0, next_offset: offset }] });

  test.each([
    [RECORDS, {}, /commit=confirmed.*commit=sent/],
    [`${RECORDS}&commit=auto`, {}, /commit=confirmed.*commit=sent/],
    [EVENTS, { "tidemark-commit": "auto" }, /commit=confirmed.*commit=sent/],
    [CONFIRMED, { "tidemark-commit": "sent" }, /differ/],
    ["/topics/orders/records?commit=sent", {}, /commit requires group/],
  ])("is rejected at %s with the headers %j", async (path, headers, why) => {
    expect(await ask(path, headers)).toEqual({ status: 400, text: expect.stringMatching(why) });
  });

  test("commits what was sent if the header says so, and the header alone needs no group", async () => {
    const headers = { "tidemark-commit": "sent" };
    expect(await valuesAt(`${RECORDS}&limit=1`, headers)).toEqual([0]);
    expect(await valuesAt(RECORDS, headers)).toEqual([1, 2]);
    expect(await valuesAt("/topics/orders/records", headers)).toEqual([0, 1, 2]);
  });

  test("gets records again until a commit request confirms them", async () => {
    expect(await valuesAt(CONFIRMED)).toEqual([0, 1, 2]);
    expect(await valuesAt(RECORDS, { "tidemark-commit": "confirmed" })).toEqual([0, 1, 2]);
    expect(await commit(at(1))).toEqual({ status: 200, text: JSON.stringify(at(1)) });
    expect(await valuesAt(CONFIRMED)).toEqual([1, 2]);
    await commit({ last_event_id: "2" });
    expect(await valuesAt(CONFIRMED)).toEqual([2]);
    await commit({ last_event_id: "0:3" });
    expect(await valuesAt(CONFIRMED)).toEqual([]);
  });

  test("commits the start of an event stream at once, and then only a Last-Event-ID", async () => {
    const client = world.open(EVENTS);
    await until(() => client.text.includes("id: 3"));
    world.append("3", "4");
    await until(() => client.text.endsWith("}\n\n:\n\n"), 500);
    expect(await valuesAt(CONFIRMED)).toEqual([3, 4]);
    expect(await valuesAt(`${EVENTS}&limit=1`, { "last-event-id": "4" })).toEqual([4]);
    expect(await valuesAt(CONFIRMED)).toEqual([4]);
  });

  test("is started by from, but not moved by it", async () => {
    await ask(`${CONFIRMED}&partition=0&from=1`);
    await ask(`${CONFIRMED}&from=end`);
    expect(await valuesAt(CONFIRMED)).toEqual([1, 2]);
  });

  test("is not moved by an event id beyond the end", async () => {
    await commit(at(1));
    const client = world.open(`${EVENTS}&last_event_id=9`);
    await until(() => client.text.includes("id: 9"));
    expect(await valuesAt(CONFIRMED)).toEqual([1, 2]);
  });

  test("reads events of a partition without an offset from the beginning, once it has started", async () => {
    const [, added] = world.broker.addTopic({ name: "wide", id: 3, partitions: 2 });
    await ask("/topics/wide/records?group=g&commit=confirmed&partition=0");
    added!.append(buildBatch([{ value: "7", timestamp: 1 }]));
    added!.commit();
    expect(await valuesAt("/topics/wide/events?group=g&limit=1")).toEqual([7]);
  });

  test("keeps its offsets from expiring while a stream is open", async () => {
    const client = world.open(`${CONFIRMED}&follow=true`);
    await until(() => client.text.includes('"value":2}'));
    await commit(at(1));
    const writes = offsetsLog.kept.length;
    await until(() => offsetsLog.kept.length > writes, 60_000);
    expect(await valuesAt(CONFIRMED)).toEqual([1, 2]);
  });

  test("detects a truncation below a confirmed offset", async () => {
    const lostEpoch = world.replica.leaderEpoch;
    world.append("9");
    await commit(at(4));
    world.replica.kept.pop();
    world.replica.epochEnds.set(lostEpoch, { epoch: lostEpoch, endOffset: offset(3) });
    world.replica.leaderEpoch = leaderEpoch(lostEpoch + 1);
    world.append("3");
    expect((await ask(CONFIRMED)).text).toMatch(/"from":4,"to":3,"truncated":true.*"value":3}/s);
  });

  test.each([
    [at(4), 422, "partition 0 ends at offset 3; committing 4 would skip future records"],
    [at(-1), 422, "offsets[0] must have only the integers partition and next_offset"],
    [{ offsets: [{ partition: 0, offset: 1 }] }, 422, "the last processed offset plus 1"],
    [{ offsets: [...at(1).offsets, ...at(2).offsets] }, 422, "offsets[1] repeats partition 0"],
    [{ offsets: [...at(1).offsets, { partition: 1, next_offset: 0 }] }, 404, "Partition not found"],
    [{ offsets: [] }, 422, "the body must be"],
    [{ ...at(1), last_event_id: "1" }, 422, "the body must be"],
    [{ last_event_id: "1.1" }, 422, "not an event id of this topic"],
    [{ last_event_id: "x:1" }, 422, "not an event id of this topic"],
  ])("commits nothing of %j", async (body, status, why) => {
    expect(await commit(body)).toEqual({ status, text: expect.stringContaining(why) });
    expect(await valuesAt(CONFIRMED)).toEqual([0, 1, 2]);
  });
});

test("records are appended although no controller can be asked, once it could be", async () => {
  const nobody = world.broker.admin;
  world.broker.admin = async () => ({ kind: "allocateProducerIds", first: 7, count: 1000 });
  await world.api.prepare();
  world.broker.admin = nobody;
  const headers = { "content-type": "application/vnd.kafka.json.v2+json", connection: "close" };
  const answer = fetch(`${world.url}/topics/orders`, { method: "POST", headers, body: '{"records":[{"value":1}]}' });
  await world.until(() => world.replica.waiterCount === 1);
  world.replica.commit();
  expect(await (await answer).json()).toMatchObject({ offsets: [{ partition: 0, offset: 0, error_code: null }] });
});

describe("a long line", () => {
  const post = async (body: string): Promise<{ status: number; text: string }> => {
    const headers = { "content-type": "application/x-ndjson", connection: "close" };
    const response = await fetch(`${world.url}/topics/orders/records`, { method: "POST", headers, body });
    return { status: response.status, text: await response.text() };
  };

  test("is rejected by a broker whose heap is too small to parse it", async () => {
    const line = `{"other":"${"a".repeat(4 * 2 ** 20)}"}\n`;
    expect(await post(line)).toMatchObject({ status: 422 });
    await world.listener.close(0);
    world = new World(72 * 2 ** 20);
    world.listener = await listenApi({ host: "127.0.0.1", port: 0 }, (...call) => world.api.handle(...call));
    expect(await post(line)).toEqual({ status: 413, text: expect.stringContaining("line 1: is longer than 3145728") });
  });
});

describe("a request", () => {
  test("before the broker serves is for another one", async () => {
    world.isServing = false;
    expect(await get("/topics")).toMatchObject({ status: 503, body: { error_code: 50_003 } });
  });

  test("by a page of another origin is refused, by one of this it is not", async () => {
    const { host } = new URL(world.url);
    expect((await get("/topics", { origin: "https://elsewhere.example" })).status).toBe(403);
    expect((await get("/topics", { origin: `http://${host}` })).status).toBe(200);
    // Behind a proxy the host is another one, and the browser's word counts.
    const proxied = { origin: "https://shop.example", "sec-fetch-site": "same-origin" };
    expect(await statusOf("/topics", proxied)).toBe(200);
    expect(await statusOf("/topics", { ...proxied, "sec-fetch-site": "same-site" })).toBe(403);
    expect(await statusOf("/topics", { "sec-fetch-site": "cross-site" })).toBe(403);
  });

  test("by a page whose name leads to this machine is refused: here one asks by a name of this machine", async () => {
    expect(await statusOf("/topics", { host: "shop.example:8082" })).toBe(403);
    const { status, text } = await answerTo("/topics", { host: "127.0.0.1.shop.example" });
    expect([status, text]).toEqual([403, expect.stringContaining("Host header must be localhost or 127.0.0.1")]);
    for (const host of ["localhost", "LOCALHOST:8082", "api.localhost:8082", "127.0.0.1:1", "[::1]:8082"]) {
      expect([host, await statusOf("/topics", { host })]).toEqual([host, 200]);
    }
  });

  test("that is no HTTP, or has too much of a head, is answered in words", async () => {
    const socket = connect(world.listener.address.port, "127.0.0.1");
    const text = new Promise<string>((resolve) => {
      let all = "";
      socket.on("data", (chunk) => (all += chunk.toString("utf8"))).on("close", () => resolve(all));
    });
    socket.write("HELLO\r\n\r\n");
    expect(await text).toMatch(
      /^HTTP\/1\.1 400 .*\{"error_code":400,"message":"the request is not valid HTTP\/1\.1"\}$/s,
    );
    const response = await fetch(world.url, { headers: { "x-long": "y".repeat(20_000), connection: "close" } });
    expect([response.status, await response.json()]).toEqual([
      431,
      { error_code: 431, message: "the headers are too large" },
    ]);
  });

  test("of HTTP/1.0 is answered without chunks", async () => {
    world.append("1");
    const client = world.open("/topics/orders/records?limit=1 HTTP/1.0\r\nx: ");
    await world.until(() => client.isClosed);
    expect(client.text).toMatch(/^HTTP\/1\.1 200 OK\r\n.*\r\n\r\n\{"partition":0,[^\n]*\}\n$/s);
    expect(client.text.toLowerCase()).not.toContain("transfer-encoding");
  });

  test("of an unknown method or page is counted without its own words", async () => {
    await get("/anything/at/all");
    await fetch(`${world.url}/topics`, { method: "PURGE", headers: { connection: "close" } });
    await world.until(() => world.counted("tidemark_http_requests_total") === 2);
    const family = world.broker.metrics.read().find(({ name }) => name === "tidemark_http_requests_total");
    expect([...(family?.samples ?? [])].map(({ labels }) => labels)).toEqual([
      { method: "other", route: "none", status: "404" },
      { method: "other", route: "/topics", status: "405" },
    ]);
  });

  test("with a bug in its page fails alone", async () => {
    const fails = (): never => {
      throw new Error("a bug");
    };
    Object.defineProperty(world.broker.image, "brokers", { value: fails });
    expect(await get("/brokers")).toEqual({ status: 500, body: { error_code: 500, message: "Internal Server Error" } });
    expect(world.broker.bugs.splice(0)).toEqual([new Error("a bug")]);
    expect((await get("/topics")).status).toBe(200);
  });
});

test("a port that is taken is refused in one line", async () => {
  const { port } = world.listener.address;
  await expect(listenApi({ host: "127.0.0.1", port }, () => {})).rejects.toThrow(
    `HTTP port 127.0.0.1:${port} is in use; stop its process or choose another port`,
  );
});

describe("a client over its quota", () => {
  const headers = { "content-type": "application/vnd.kafka.json.v2+json" };
  const body = JSON.stringify({ records: [{ value: "v".repeat(15_000) }] });

  test("is told when to produce again", async () => {
    world.broker.admin = async () => ({ kind: "allocateProducerIds", first: 7, count: 1000 });
    await world.api.prepare();
    world.broker.apply({ quotas: [{ entity: { user: null }, values: { producer_byte_rate: 1000 } }] });
    const send = () => fetch(`${world.url}/topics/orders`, { method: "POST", headers, body });
    const first = send();
    await world.until(() => world.replica.logEnd === 1);
    world.replica.commit();
    expect((await first).status).toBe(200);
    const second = await send();
    expect([second.status, Number(second.headers.get("retry-after"))]).toEqual([429, 6]);
    expect(await second.json()).toMatchObject({ error_code: 429 });
  });

  test("reads as fast as it may", async () => {
    world.broker.apply({ quotas: [{ entity: { user: null }, values: { consumer_byte_rate: 1000 } }] });
    world.append("a".repeat(15_000));
    const client = world.open("/topics/orders/records?format=text&follow=true");
    await world.until(() => client.text.includes("aaa"));
    world.append("bbb");
    await world.broker.clock.advance(3000);
    await settle();
    expect(client.text).not.toContain("bbb");
    await world.until(() => client.text.includes("bbb"), 100);
  });

  test("cannot evade its tenant's quota with short reads", async () => {
    addTenantUser(world.broker, "ANONYMOUS", { consumer_byte_rate: 1000 });
    world.append("a".repeat(15_000));
    const first = world.open("/topics/orders/records?format=text&limit=1");
    await world.until(() => first.text.length >= 15_000);
    const startMs = world.broker.clock.monotonic();
    const second = world.open("/topics/orders/records?format=text&limit=1");
    await world.until(() => second.text.includes("aaa"), 100);
    expect(world.broker.clock.monotonic() - startMs).toBeGreaterThan(4000);
  });
});

test("while a disk is nearly full, a producer hears later of its records", async () => {
  world.broker.admin = async () => ({ kind: "allocateProducerIds", first: 7, count: 1000 });
  await world.api.prepare();
  world.broker.apply({ brokers: [brokerRow(2, { diskShortage: "slowed" })] });
  const body = JSON.stringify({ records: [1, 2].map(() => ({ value: "v".repeat(900_000) })) });
  const headers = { "content-type": "application/vnd.kafka.json.v2+json" };
  let isAnswered = false;
  const answer = fetch(`${world.url}/topics/orders`, { method: "POST", headers, body }).then(({ status }) => {
    isAnswered = true;
    return status;
  });
  await world.until(() => {
    world.replica.commit();
    return world.replica.logEnd === 2;
  }, 1);
  world.replica.commit();
  await settle();
  expect(isAnswered).toBe(false);
  await world.until(() => isAnswered);
  expect(await answer).toBe(200);
});
