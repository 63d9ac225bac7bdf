import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "@jest/globals";
import { type Identity, readClusterFile, readIdentity, tokenIn, writeIdentity } from "../local/cluster-file.ts";
import { credentialsIn, renewTls } from "../local/tls-files.ts";
import { identityOf } from "./directory-identity.ts";

let folder = "";
const at = (...parts: string[]): string => path.join(folder, ...parts);
beforeEach(() => {
  folder = mkdtempSync(path.join(tmpdir(), "tidemark-files-"));
  mkdirSync(at("run"));
});
afterEach(() => rmSync(folder, { recursive: true }));

function flipped(content: Buffer, position: number): Buffer {
  const copy = Buffer.from(content);
  copy[position]! ^= 1 << (position % 8);
  return copy;
}

describe("identity.json", () => {
  const ports = { controller: 10_095, kafka: [9092], http: [10_092], api: [] };
  const open: Identity = { clusterId: "abc", name: "local", ports };
  const secure: Identity = { ...open, isSecure: true };
  const start = (recovers: boolean): Identity | null =>
    identityOf({ folder, name: undefined, recovers, recoverCommand: "tidemark up --recover", say: () => {} });

  test("no flipped bit changes the cluster", () => {
    writeIdentity(at("identity.json"), secure);
    const content = readFileSync(at("identity.json"));
    for (let position = 0; position < content.length; position++) {
      writeFileSync(at("identity.json"), flipped(content, position));
      expect(start(false)).toMatchObject(secure);
    }
  });

  test("a missing or older file does not open a secure cluster", () => {
    writeIdentity(at("identity.json"), open);
    const older = readFileSync(at("identity.json"));
    writeIdentity(at("identity.json"), secure);
    writeFileSync(at("identity.json"), older);
    expect(start(false)).toEqual(secure);
    rmSync(at("identity.json"));
    expect(start(false)).toEqual(secure);
  });

  test("a file that 0.1.0 has rewritten without a checksum takes precedence over the copy", () => {
    writeIdentity(at("identity.json"), open);
    writeFileSync(at("identity.json"), JSON.stringify(secure));
    expect(readIdentity(at("identity.json"))).toEqual(secure);
  });

  test("a copy from before 0.1.0 secured the cluster does not open it", () => {
    writeIdentity(at("identity.json"), open);
    writeFileSync(at("client.properties"), "security.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-512\n");
    rmSync(at("identity.json"));
    expect(start(false)).toEqual(secure);
  });

  test("without any copy, the error names the command that rebuilds it from the brokers' directories", () => {
    expect(start(false)).toBeNull();
    for (const [id, clusterId] of ["abd", "abc", "abc"].entries()) {
      mkdirSync(at(`broker-${id}`));
      writeFileSync(at(`broker-${id}`, "meta.properties"), `cluster.id=${clusterId}\n`);
    }
    writeFileSync(at("admin-password"), "secret");
    expect(() => start(false)).toThrow("identity.json is missing; to rebuild it, run `tidemark up --recover`");
    expect(start(true)).toMatchObject({ clusterId: "abc", isSecure: true, ports: { kafka: [0, 0, 0] } });
  });
});

test("a cluster.json or a token that cannot be used counts as missing", () => {
  const controller = { pid: 5, incarnation: null, url: "http://127.0.0.1:1p095" };
  const file = { bootstrap: "", clusterId: "abc", supervisor: { pid: 4 }, controller, brokers: [] };
  writeFileSync(at("cluster.json"), JSON.stringify(file));
  expect(readClusterFile(at("cluster.json"))).toBeNull();
  writeFileSync(at("token"), "ab\x01cd\n");
  expect(tokenIn(at("token"))).toBeNull();
});

test.each(["tls.key", "tls.crt", "ca.crt", "authorities.pem"])("a damaged or missing %s is replaced", async (name) => {
  await renewTls(folder, "local");
  const file = at("tls", name);
  const damages = [60, 100, 130, 200].map((back) => () => {
    const content = readFileSync(file);
    writeFileSync(file, flipped(content, content.length - back));
  });
  for (const damage of [...damages, () => rmSync(file)]) {
    const trusted = readFileSync(at("tls", "ca.crt"), "utf8");
    damage();
    const isNewCa = await renewTls(folder, "local");
    expect(credentialsIn(folder)).not.toBeNull();
    expect(readFileSync(at("tls", "ca.crt"), "utf8") !== trusted).toBe(isNewCa);
    if (name !== "authorities.pem") expect(isNewCa).toBe(false);
  }
});
