import { afterEach, expect, jest, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { TidemarkError } from "#base/errors.ts";
import { metadata } from "#protocol/apis/03-metadata.ts";
import { findCoordinator } from "#protocol/apis/10-find-coordinator.ts";
import { saslHandshake } from "#protocol/apis/17-sasl-handshake.ts";
import { saslAuthenticate } from "#protocol/apis/36-sasl-authenticate.ts";
import { deleteGroups } from "#protocol/apis/42-delete-groups.ts";
import { type Address, addressOf, directDial } from "./network/dial.ts";
import { failureText, TokenUnavailableError } from "./errors.ts";
import { KafkaClient } from "./kafka-client.ts";
import type { ClientSecurity } from "./security.ts";
import { ScriptedBroker } from "./testing/scripted-broker.ts";

const opened: { close(): void }[] = [];
afterEach(() => {
  jest.restoreAllMocks();
  for (const one of opened.splice(0)) one.close();
});

async function newBroker(clusterId = "c"): Promise<ScriptedBroker> {
  const broker = await ScriptedBroker.started();
  opened.push(broker);
  return broker.on(metadata, () => ({ brokers: [], topics: [], clusterId }));
}

function clientOf(brokers: ScriptedBroker[], security: ClientSecurity = {}, requestTimeoutMs = 30_000): KafkaClient {
  const access = { brokers: brokers.map(({ address }) => address), dial: directDial, security };
  const client = new KafkaClient(access, { clientId: "test", retries: 5, requestTimeoutMs, connectTimeoutMs: 30_000 });
  opened.push(client);
  return client;
}

/** A broker whose SASL challenges are `challengeFor` of the client's messages; null rejects the client. */
async function saslBroker(challengeFor: (message: string) => string | null): Promise<ScriptedBroker> {
  return (await newBroker())
    .on(saslHandshake, () => ({ errorCode: 0, mechanisms: [] }))
    .on(saslAuthenticate, ({ authBytes }) => {
      const challenge = challengeFor(Buffer.from(authBytes).toString());
      const errorCode = challenge === null ? kafkaErrors.SASL_AUTHENTICATION_FAILED : 0;
      return { errorCode, errorMessage: null, authBytes: Buffer.from(challenge ?? ""), sessionLifetimeMs: 3_600_000 };
    });
}

test("each request uses the newest version that client and broker support", async () => {
  const coordinator = { nodeId: 7, host: "b", port: 1 };
  const broker = (await newBroker()).on(findCoordinator, () => ({ errorCode: 0, ...coordinator, coordinators: [] }), 2);
  const client = clientOf([broker]);
  await client.metadata([]);
  expect(await client.coordinator("group", "g")).toEqual(coordinator);
  expect(broker.requests).toEqual(["Metadata v12", "FindCoordinator v2"]);
});

test("a request that the broker does not support, or that cannot be encoded, fails without being sent", async () => {
  const broker = await newBroker();
  const client = clientOf([broker]);
  await expect(client.request(deleteGroups, { groupsNames: [] })).rejects.toThrow("does not support DeleteGroups");
  await expect(client.metadata(["x".repeat(40_000)])).rejects.toMatchObject({ code: "BAD_INPUT" });
  expect(broker.requests).toEqual([]);
});

test("a retriable error code is retried, and any other is thrown at once", async () => {
  const codes: number[] = [kafkaErrors.NOT_COORDINATOR, kafkaErrors.NON_EMPTY_GROUP];
  const broker = (await newBroker()).on(deleteGroups, () => ({
    throttleTimeMs: 0,
    results: [{ groupId: "g", errorCode: codes.shift() ?? 0 }],
  }));
  const request = clientOf([broker]).request(deleteGroups, { groupsNames: ["g"] });
  await expect(request).rejects.toMatchObject({ errorName: "NON_EMPTY_GROUP" });
});

test("a request that times out is sent to the next broker", async () => {
  const frozen = (await newBroker()).on(metadata, () => null);
  expect((await clientOf([frozen, await newBroker("second")], {}, 500).metadata([])).clusterId).toBe("second");
});

test("requests that time out together are all sent to the next broker", async () => {
  const frozen = (await newBroker()).on(metadata, () => null);
  const client = clientOf([frozen, await newBroker("second")], {}, 500);
  await Promise.allSettled([client.metadataOnce([]), client.metadataOnce([])]);
  expect((await client.metadataOnce([])).clusterId).toBe("second");
});

test("after a request timeout, the client replaces each connection that was idle meanwhile, once", async () => {
  const [frozen, other] = [(await newBroker()).on(metadata, () => null), await newBroker()];
  const client = clientOf([frozen], {}, 500);
  const connect = () => client.connection(addressOf(other.address));
  const idle = await connect();
  await expect(client.metadataOnce([])).rejects.toThrow("Request timed out");
  const fresh = await connect();
  expect([idle.isOpen, fresh.isOpen]).toEqual([false, true]);
  expect(await connect()).toBe(fresh);
});

test("a response may have more array elements than a broker accepts in a request", async () => {
  const replicas = [0, 1, 2];
  const partitions = Array.from({ length: 150_000 }, (_, partitionIndex) => {
    return { errorCode: 0, partitionIndex, leaderId: 0, replicaNodes: replicas, isrNodes: replicas };
  });
  const broker = (await newBroker()).on(metadata, () => ({
    brokers: [],
    topics: [{ errorCode: 0, name: "t", partitions }],
  }));
  expect((await clientOf([broker]).metadata(null)).topics[0]?.partitions.length).toBe(150_000);
});

test("rejected credentials are neither retried nor sent to the next broker", async () => {
  const [first, second] = [await saslBroker(() => null), await saslBroker(() => null)];
  const client = clientOf([first, second], { sasl: { mechanism: "PLAIN", username: "u", password: "p" } });
  await expect(client.metadata([])).rejects.toThrow("authentication failed for user u (PLAIN)");
  await expect(client.metadata([])).rejects.toThrow("authentication failed for user u (PLAIN)");
  expect([first.requests, second.requests]).toEqual([["SaslHandshake v1", "SaslAuthenticate v2"], []]);
});

test.each([
  ["signature is not valid", (nonce: string) => `r=${nonce}x,s=c2FsdA==,i=4096`],
  ["nonce does not start", () => "r=other,s=c2FsdA==,i=4096"],
  ["iteration count must be", (nonce: string) => `r=${nonce}x,s=c2FsdA==,i=1`],
])("SCRAM rejects a broker whose %s", async (reason, serverFirst) => {
  const broker = await saslBroker((message) =>
    message.startsWith("n,,") ? serverFirst(message.split(",r=")[1]!) : "v=AAAA",
  );
  const client = clientOf([broker], { sasl: { mechanism: "SCRAM-SHA-256", username: "u", password: "p" } });
  await expect(client.metadata([])).rejects.toThrow(reason);
});

test("the client re-authenticates with the current token before its session expires", async () => {
  const messages: string[] = [];
  const broker = await saslBroker((message) => (messages.push(message), ""));
  const tokens = ["old", "new"];
  const client = clientOf([broker], {
    sasl: { mechanism: "OAUTHBEARER", token: async () => tokens.shift()!, extensions: { a: "b" } },
  });
  await client.metadata([]);
  jest.spyOn(performance, "now").mockReturnValue(performance.now() + 3_000_000);
  await Promise.all([client.metadata([]), client.metadata([])]);
  expect(messages).toEqual(["old", "new"].map((token) => `n,,\x01auth=Bearer ${token}\x01a=b\x01\x01`));
  expect(broker.requests.slice(3)).toEqual(["SaslHandshake v1", "SaslAuthenticate v2", "Metadata v12", "Metadata v12"]);
});

test("the client replies to the challenge with which a broker rejects its token", async () => {
  const messages: string[] = [];
  const broker = await saslBroker((message) => (messages.push(message), '{"status":"invalid_token"}'));
  const client = clientOf([broker], { sasl: { mechanism: "OAUTHBEARER", token: async () => "t", extensions: {} } });
  await expect(client.metadata([])).rejects.toThrow("(invalid_token); the broker's log has the reason");
  expect(messages.slice(0, 2)).toEqual(["n,,\x01auth=Bearer t\x01\x01", "\x01"]);
});

test("the client reconnects if a broker rejects its re-authentication", async () => {
  // Brokers reject a second handshake within a second, which is when a token that is about to expire needs one.
  const codes = [0, kafkaErrors.ILLEGAL_SASL_STATE];
  const broker = (await saslBroker(() => "")).on(saslHandshake, () => ({
    errorCode: codes.shift() ?? 0,
    mechanisms: [],
  }));
  const client = clientOf([broker], { sasl: { mechanism: "PLAIN", username: "u", password: "p" } });
  await client.metadata([]);
  jest.spyOn(performance, "now").mockReturnValue(performance.now() + 3_000_000);
  // These requests have no retries.
  const responses = await Promise.all([client.metadataOnce([]), client.metadataOnce([])]);
  expect(responses.map(({ clusterId }) => clusterId)).toEqual(["c", "c"]);
});

test("a new connection retries a rejected token once, with a new token that its error omits", async () => {
  const broker = (await saslBroker(() => "")).on(saslAuthenticate, ({ authBytes }) => {
    const token = /Bearer (\w+)/.exec(Buffer.from(authBytes).toString())?.[1];
    const errorCode = token === "fresh" ? 0 : kafkaErrors.SASL_AUTHENTICATION_FAILED;
    return { errorCode, errorMessage: `Session too short: ${token}`, authBytes: Buffer.alloc(0), sessionLifetimeMs: 0 };
  });
  const metadataWith = (tokens: string[]) => {
    const source = { token: async () => tokens[0]!, discard: () => void tokens.shift() };
    return clientOf([broker], { sasl: { mechanism: "OAUTHBEARER", ...source, extensions: {} } }).metadata([]);
  };
  expect((await metadataWith(["stale", "fresh"])).clusterId).toBe("c");
  await expect(metadataWith(["stale", "stale", "fresh"])).rejects.toThrow("Session too short: [hidden]");
});

test("the client recovers from an outage of the issuer, and does not blame the cluster", async () => {
  const token = jest.fn(async () => "token").mockRejectedValueOnce(new TokenUnavailableError("the issuer is down"));
  const client = clientOf([await saslBroker(() => "")], { sasl: { mechanism: "OAUTHBEARER", token, extensions: {} } });
  expect(await client.metadataOnce([]).catch(failureText)).toBe("the issuer is down");
  expect((await client.metadataOnce([])).clusterId).toBe("c");
});

test("an unusable bootstrap broker is skipped, and is reported if no other broker responds", async () => {
  const [unusable, good] = [await newBroker(), await newBroker("good")];
  const find = async (address: Address): Promise<Address> => {
    if (address.port === unusable.port) throw new TidemarkError("REFUSED", "the certificate has expired");
    if (address.port === good.port) return address;
    throw new Error("down");
  };
  const metadataFrom = (brokers: string[]) => {
    const access = { brokers, dial: { ...directDial, find }, security: {} };
    const client = new KafkaClient(access, { clientId: "test", requestTimeoutMs: 30_000, connectTimeoutMs: 30_000 });
    opened.push(client);
    return client.metadata([]);
  };
  expect((await metadataFrom([unusable.address, good.address])).clusterId).toBe("good");
  await expect(metadataFrom([unusable.address, "127.0.0.1:0"])).rejects.toThrow("the certificate has expired");
});
