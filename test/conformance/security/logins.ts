import { metadata } from "#protocol/apis/03-metadata.ts";
import { saslHandshake } from "#protocol/apis/17-sasl-handshake.ts";
import { apiVersions } from "#protocol/apis/18-api-versions.ts";
import { saslAuthenticate } from "#protocol/apis/36-sasl-authenticate.ts";
import { ScramClient } from "../../../broker/security/testing/scram-client.ts";
import { essence } from "./essence.ts";
import { type Answered, RawClient } from "./raw-client.ts";

type Login = (bootstrap: string, password: string) => Promise<unknown>;

const METADATA = {
  topics: [],
  allowAutoTopicCreation: false,
  includeClusterAuthorizedOperations: false,
  includeTopicAuthorizedOperations: false,
};
const SHA256 = "SCRAM-SHA-256";
const codeOf = (answer: Answered<{ errorCode: number }>) => (typeof answer === "string" ? answer : answer.errorCode);

const on =
  (use: (client: RawClient, password: string) => Promise<unknown>): Login =>
  async (bootstrap, password) => {
    const client = await RawClient.to(bootstrap);
    const told = await use(client, password);
    const ends = await client.ends();
    client.close();
    return [told, ends ? "closed" : "open"];
  };

const shake = (client: RawClient, mechanism: string, version = 1) => client.ask(saslHandshake, version, { mechanism });
const send = (client: RawClient, text: string) =>
  client.ask(saslAuthenticate, 2, { authBytes: Buffer.from(text) }).then(codeOf);

/** The last message of a login, said otherwise. */
const finally_ = (said: Parameters<ScramClient["final"]>[1], header = "n,,"): Login =>
  on(async (client, password) => {
    await shake(client, SHA256);
    const scram = new ScramClient(SHA256, { user: "alice", password, header });
    const first = await client.ask(saslAuthenticate, 2, { authBytes: Buffer.from(scram.first) });
    if (typeof first === "string" || first.errorCode !== 0) return codeOf(first);
    return send(client, scram.final(Buffer.from(first.authBytes).toString(), said));
  });

/** Ways to log in, and what becomes of the connection. */
export const logins: Readonly<Record<string, Login>> = {
  "login by SHA-256": on((client, password) => client.logIn("alice", password)),
  "login by SHA-512": on((client, password) => client.logIn("alice", password, "SCRAM-SHA-512")),
  "login with a wrong password": on((client) => client.logIn("alice", "wrong")),
  "login of nobody": on((client, password) => client.logIn("nobody", password)),
  "login as somebody else": finally_({}, "n,a=admin,"),
  "login as oneself": finally_({}, "n,a=alice,"),
  "login with another nonce": finally_({ nonce: "clientx" }),
  "login with its own nonce twice": finally_({ before: "client" }),
  "login with another binding": finally_({ binding: "eSws" }),
  "versions, then a login": on(async (client, password) => {
    const told = await client.ask(apiVersions, 3, { clientSoftwareName: "raw", clientSoftwareVersion: "1" });
    return [codeOf(told), await client.logIn("alice", password)];
  }),
  "a request before the login": on((client) => client.ask(metadata, 12, METADATA).then(codeOf)),
  "a login without a handshake": on((client) => send(client, "n,,n=alice,r=x")),
  "a mechanism that there is not": on(async (client) => essence(await shake(client, "GSSAPI"))),
  "a mechanism in small letters": on((client) => shake(client, "scram-sha-256").then(codeOf)),
  "a handshake after the login": on(async (client, password) => {
    await client.logIn("alice", password);
    return [codeOf(await shake(client, SHA256)), codeOf(await client.ask(metadata, 12, METADATA))];
  }),
  "a message of a login after the login": on(async (client, password) => {
    await client.logIn("alice", password);
    return [await send(client, "x"), codeOf(await client.ask(metadata, 12, METADATA))];
  }),
  "a frame too large before the login": on(async (client) => {
    client.send(Buffer.from([0, 16, 0, 0]));
  }),
  "the oldest handshake, and bare tokens": on(async (client, password) => {
    const shaken = codeOf(await shake(client, SHA256, 0));
    const scram = new ScramClient(SHA256, { user: "alice", password });
    const sendBare = async (text: string): Promise<string> => {
      const size = Buffer.alloc(4);
      size.writeInt32BE(Buffer.byteLength(text));
      client.send(Buffer.concat([size, Buffer.from(text)]));
      return (await client.frame()).toString();
    };
    const question = await sendBare(scram.first);
    const last = await sendBare(scram.final(question));
    return [shaken, last.slice(0, 2), codeOf(await client.ask(metadata, 12, METADATA))];
  }),
};
