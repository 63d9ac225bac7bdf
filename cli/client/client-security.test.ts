import { createPrivateKey } from "node:crypto";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, beforeAll, expect, test } from "@jest/globals";
import { authorityOf, processFiles } from "#adapters/tls/testing/certificates.ts";
import { writeClientFile } from "../local/client-file.ts";
import { brokerAccess } from "./broker-access.ts";
import { clientConfigIn } from "./client-security.ts";
import { bootstrapOf } from "./running.ts";
import type { ClientSecurity } from "../../client/security.ts";

let folder: string;
const inFolder = (name: string): string => path.join(folder, name);

beforeAll(() => {
  folder = mkdtempSync(path.join(tmpdir(), "client-security-"));
});
afterAll(() => rmSync(folder, { recursive: true }));

const SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule";

const clientSecurityIn = (file: string): ClientSecurity => clientConfigIn(file).security;

function read(lines: readonly string[]): ClientSecurity {
  writeFileSync(inFolder("given.properties"), lines.join("\n"));
  return clientSecurityIn(inFolder("given.properties"));
}

test("the file of a cluster on which clients log in lets commands in as its first user", () => {
  const ports = { controller: 1, kafka: [2], http: [3], api: [] };
  const identity = { clusterId: "c", name: "dev", ports, security: { mechanisms: ["SCRAM-SHA-512"] } };
  writeFileSync(inFolder("identity.json"), JSON.stringify(identity));
  const password = 'a "quoted\\ password" #=:;';
  writeFileSync(inFolder("admin-password"), `${password}\n`);
  const file = writeClientFile(folder, "127.0.0.1:2");
  const sasl = { mechanism: "SCRAM-SHA-512", username: "admin", password };
  expect(clientSecurityIn(file ?? "")).toEqual({ sasl });
  writeFileSync(inFolder("identity.json"), JSON.stringify({ ...identity, security: undefined }));
  expect(writeClientFile(folder, "127.0.0.1:2")).toBeNull();
  expect(() => clientSecurityIn(file ?? "")).toThrow("no such file");
});

test("a file as for Kafka's tools names mechanism, user and password", () => {
  const login = `sasl.jaas.config=${SCRAM} required username="alice" password="secret";`;
  const sasl = { mechanism: "PLAIN", username: "alice", password: "secret" };
  expect(read(["security.protocol=SASL_SSL", "sasl.mechanism=PLAIN", login])).toEqual({ tls: {}, sasl });
});

test("a token is read from its file at each login, because another process renews it", async () => {
  const about = ["security.protocol=SASL_PLAINTEXT", "sasl.mechanism=OAUTHBEARER"];
  const file = inFolder("token");
  const from = (url: string) => read([...about, `sasl.oauthbearer.token.endpoint.url=${url}`]).sasl;
  expect(() => from("file:token")).toThrow("must name the token's file: file:///PATH");
  expect(() => from(`file://${file}`)).toThrow("names a file that does not exist");
  writeFileSync(file, "first\n");
  const login = from(`file://${file}`);
  writeFileSync(file, "second\n");
  expect(login).toMatchObject({ mechanism: "OAUTHBEARER" });
  expect(login !== undefined && "token" in login && (await login.token())).toBe("second");
});

test("a certificate of the client's own stands in the file, or in one that it names", async () => {
  const ssl = ["security.protocol=SSL", "ssl.keystore.type=PEM"];
  const { chain: cert, key } = await processFiles(await authorityOf("ca"));
  const parts = [`ssl.keystore.certificate.chain=${cert}`, `ssl.keystore.key=${key}`].map((line) =>
    line.replaceAll("\n", " "),
  );
  expect(read([...ssl, ...parts])).toEqual({ tls: { cert, key } });
  const encrypted = createPrivateKey(key).export({
    format: "pem",
    type: "pkcs8",
    cipher: "aes-256-cbc",
    passphrase: "pw",
  });
  writeFileSync(inFolder("own.pem"), `${encrypted.toString()}${cert}`);
  expect(read([...ssl, "ssl.keystore.location=own.pem", "ssl.key.password=pw"])).toEqual({ tls: { cert, key } });
  expect(() => read([...ssl, "ssl.keystore.location=own.pem"])).toThrow("set ssl.key.password");
  expect(() => read([...ssl, parts[0]!])).toThrow("ssl.keystore.key must be set with");
  expect(() => read(["security.protocol=SSL", ...parts])).toThrow("ssl.keystore.type must be PEM, not JKS");
  expect(() => read([...ssl, "ssl.keystore.location=none"])).toThrow(
    "ssl.keystore.location names a file that does not exist",
  );
});

test("a login that commands do not know is refused by the setting's name", () => {
  const sasl = "security.protocol=SASL_PLAINTEXT";
  expect(() => read([sasl])).toThrow(
    "sasl.mechanism must be SCRAM-SHA-256, SCRAM-SHA-512, PLAIN, OAUTHBEARER, AWS_MSK_IAM, not GSSAPI",
  );
  expect(() => read([sasl, "sasl.mechanism=PLAIN"])).toThrow('sasl.jaas.config must have username="…"');
  expect(() => read(["security.protocol=KERBEROS"])).toThrow("security.protocol must be PLAINTEXT, SSL");
});

test("without a data folder the file also names the brokers, unless the command does", async () => {
  const commandConfig = inFolder("brokers.properties");
  writeFileSync(commandConfig, "bootstrap.servers=one:9092, two:9093\n");
  const config = { data: inFolder("none"), commandConfig };
  expect((await brokerAccess(config)).brokers).toEqual(["one:9092", "two:9093"]);
  expect((await brokerAccess({ ...config, bootstrap: "three:1" })).brokers).toEqual(["three:1"]);
});

const LOGIN = [
  "security.protocol=SASL_SSL",
  "sasl.mechanism=PLAIN",
  `sasl.jaas.config=${SCRAM} required username=a password=b;`,
];

test.each([
  ["config.providers=file", "config.providers is not supported"],
  ["ssl.truststore.location=store.jks", "names a JKS file"],
  ["ssl.keystore.type=PKCS11", "ssl.keystore.type must be PEM or PKCS12"],
  ["ssl.ca.location=ca.pem", "ssl.ca.location is not supported"],
  ["ssl.engine.factory.class=x.Y", "ssl.engine.factory.class is not supported"],
  ["ssl.enabled.protocols=TLSv1.1", "ssl.enabled.protocols must include"],
  ["ssl.cipher.suites=TLS_NONE", "has TLS_NONE"],
  ["sasl.client.callback.handler.class=x.Y", "sasl.client.callback.handler.class is not supported"],
  ["sasl.jaas.config=x.Krb5LoginModule required;", "names x.Krb5LoginModule"],
  [`sasl.jaas.config=${SCRAM} required username=a password=b tokenauth=true;`, "delegation tokens"],
  [`sasl.jaas.config=${SCRAM} required username=a password=b@c;`, "put values in quotes"],
  [String.raw`ssl.truststore.location=C:\users\ca.p12`, "line 4 has a malformed"],
])("%s is rejected: %s", (line, says) => {
  writeFileSync(inFolder("store.jks"), Buffer.from("feedfeed00000002", "hex"));
  expect(() => read([...LOGIN, line])).toThrow(says);
});

test("cipher suites have Java's names, and limit the versions of TLS to those that they are for", () => {
  const suites = "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256";
  expect(read([...LOGIN, `ssl.cipher.suites=${suites}`]).tls).toEqual({
    ciphers: "ECDHE-ECDSA-AES128-GCM-SHA256:ECDHE-RSA-CHACHA20-POLY1305",
    maxVersion: "TLSv1.2",
  });
});

test("settings without an effect are listed, but no stray line, which may be a secret", () => {
  read([...LOGIN, "request.timeout.ms=1", "ssl.client.auth=none", "MIGHAgEAMBMGByqGSM49"]);
  const unused = ["request.timeout.ms", "ssl.client.auth", "a line that is not a setting"];
  expect(clientConfigIn(inFolder("given.properties")).unused).toEqual(unused);
});

test("the password of a file of version 0.1.0 is found, though it is UTF-8 with a raw line feed", () => {
  read([...LOGIN, `sasl.jaas.config=${SCRAM} required username="a" password="\u00e4\\n\\\nb";`]);
  expect(clientConfigIn(inFolder("given.properties")).asUtf8?.sasl).toMatchObject({ password: "\u00e4\nb" });
});

/** Everything that a command prints, or sends in the clear, for a file with these lines. */
function disclosedBy(lines: readonly string[]): string {
  try {
    read(lines);
    const { bootstrap, unused, security } = clientConfigIn(inFolder("given.properties"));
    return [...unused, security.clientId, ...bootstrapOf(bootstrap ?? "a:1")].join();
  } catch (error) {
    return String(error);
  }
}

test.each([
  "bootstrap.servers=a:1,",
  "client.id=app",
  "security.protocol=SASL_SSL",
  "sasl.mechanism=PLAIN",
  "sasl.jaas.config=",
  "ssl.protocol=TLS",
  "ssl.endpoint.identification.algorithm=",
  "ssl.cipher.suites=TLS_AES_128_GCM_SHA256",
  "ssl.truststore.type=PEM",
  "ssl.truststore.certificates=x\nssl.truststore.type=PEM",
  "ssl.keystore.location=own.pem",
  `ssl.keystore.location=${"long".repeat(70)}`,
  "sasl.mechanism=OAUTHBEARER\nsasl.oauthbearer.token.endpoint.url=file:///missing/token",
  "sasl.mechanism=OAUTHBEARER\nsasl.login.callback.handler.class=x.Y",
  "sasl.mechanism=OAUTHBEARER\nsasl.jaas.config=\nsasl.oauthbearer.token.endpoint.url=https://localhost",
])("a lost line break after setting %# discloses no password", (line) => {
  const jaas = `sasl.jaas.config=${SCRAM} required username="a" password="hunter,hunter:2";`;
  const secret = "sasl.oauthbearer.client.credentials.client.secret=hunter";
  for (const next of [jaas, secret, "ssl.key.password=hunter:2", "ssl.keystore.password: hunter"]) {
    for (const joint of ["", " ", " \\\n"]) expect(disclosedBy([...LOGIN, line + joint + next])).not.toMatch(/hunter/i);
  }
});

test.each([
  "ssl.key.passwordhunter=2",
  "ssl.key.password=\nhunter.two",
  "ssl.keystore.location=hunter",
  "sasl.jaas.config=hunter required;",
  `sasl.jaas.config=${SCRAM} required username="a" password="b"hunter="c";`,
  "bootstrap.servers=SASL_SSL://a:hunter@kafka:9092",
])("the misplaced password of %j is not disclosed", (line) => {
  expect(disclosedBy([...LOGIN, line])).not.toMatch(/hunter/i);
});

test("a file that is restricted to a directory names no file outside it", () => {
  const [directory, outside] = [inFolder("source"), inFolder("source-password")];
  // Kubernetes mounts each key of a Secret as a link.
  mkdirSync(`${directory}/..data`, { recursive: true });
  for (const file of [`${directory}/..data/token`, outside]) writeFileSync(file, "text");
  symlinkSync("..data/token", `${directory}/token`);
  symlinkSync(outside, `${directory}/link`);
  const reading = (line: string) => (): unknown => {
    writeFileSync(`${directory}/client.properties`, `security.protocol=SASL_SSL\nsasl.mechanism=OAUTHBEARER\n${line}`);
    return clientConfigIn(`${directory}/client.properties`, { directory });
  };
  const url = "sasl.oauthbearer.token.endpoint.url=file://";
  expect(reading(`${url}${directory}/token`)).not.toThrow();
  expect(reading("ssl.truststore.location=token")).toThrow("is not PKCS#12");
  expect(reading(`${url}${directory}/%2e%2e/source-password`)).toThrow("does not exist");
  for (const key of [url, "ssl.truststore.location=", "ssl.keystore.location="]) {
    for (const file of [outside, `${directory}/../source-password`, `${directory}/link`, inFolder("missing")]) {
      expect(reading(key + file)).toThrow(`must name a file in ${directory}`);
    }
  }
});
