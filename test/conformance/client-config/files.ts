import { createPrivateKey } from "node:crypto";
import { newCertificate } from "#adapters/tls/authority.ts";
import { authorityOf, thisHour } from "#adapters/tls/testing/certificates.ts";
import { bindingFiles } from "#contract/client-access.ts";

/** A properties file, and what must hold beyond the same reading by Java and by the command. */
export interface Sample {
  readonly name: string;
  readonly bytes: string | Buffer;
  /** Both must read this password. */
  readonly password?: string;
  /** The command rejects the file with this in its message, whatever Java does. */
  readonly rejection?: string;
  /** Random text: Java may reject it. */
  readonly isRandom?: boolean;
}

const [ca, otherCa] = [await authorityOf("ca"), await authorityOf("other")];
const client = await newCertificate(ca, { name: "alice", hosts: ["localhost"], validity: thisHour() });
const encryptedKey = (cipher: string): string =>
  createPrivateKey(client.key).export({ format: "pem", type: "pkcs8", cipher, passphrase: "changeit" }) as string;

/** ReadConfig.java makes its stores of these. */
export const pemFiles: Readonly<Record<string, string>> = {
  "ca.pem": ca.certificate + otherCa.certificate,
  "client.pem": client.key + client.certificate + ca.certificate,
  "windows.pem": `Bag Attributes\n${ca.certificate}`.replaceAll("\n", "\r\n"),
};

const SASL = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\n";
const MODULE = "org.apache.kafka.common.security.scram.ScramLoginModule";
const jaas = (options: string): string => `${SASL}sasl.jaas.config=${MODULE} required ${options}\n`;
const ssl = (...lines: string[]): string => ["security.protocol=SSL", ...lines.map((line) => `ssl.${line}`)].join("\n");
const oneLine = (pem: string): string => pem.replaceAll("\n", " ");
const store = (kind: string, file: string, type = "PKCS12"): string[] =>
  [`type=${type}`, `location=${file}`, "password=changeit"].map((line) => `${kind}store.${line}`);
const inline = (key: string): string[] => [
  "keystore.type=PEM",
  `keystore.certificate.chain=${oneLine(client.certificate)}`,
  `keystore.key=${oneLine(key)}`,
];

const HANDWRITTEN: Readonly<Record<string, string | Buffer>> = {
  unquoted: jaas("username=alice password=alice-secret_$1.x;"),
  quotes: jaas(`username='al"ice' password = "it's;" ;`),
  escapes: jaas(String.raw`username="\\101\\t\\q" password="a\\\\b\\"\u00e4\\400";`),
  comments: jaas('/* password="no" */ username="a" password="first" password="b//c"; // password="no"'),
  continued: jaas('\\\n    username="a" \\\r\n\tpassword="b\\\n   c";   '),
  separators: jaas('username="a" password="b";').replace("protocol=", "protocol : ").replace("ism=", "ism "),
  latin1: Buffer.from(jaas('username="a" password="p\u00e4\u00a0\u00df";'), "latin1"),
  utf8: jaas('username="a" password="p\u00e4\u20ac";'),
  pemFile: ssl(
    "truststore.type=PEM ",
    "truststore.location=ca.pem \t",
    "keystore.type=PEM",
    "keystore.location=client.pem",
  ),
  pemOfWindows: ssl("truststore.type=PEM", "truststore.location=windows.pem"),
  pemInline: ssl("truststore.type=PEM", `truststore.certificates=${oneLine(ca.certificate)}`, ...inline(client.key)),
  pemEncrypted: ssl("keystore.type=PEM", "keystore.location=encrypted.pem", "key.password=changeit"),
  pkcs12: ssl(...store("trust", "trust.p12"), ...store("key", "key.p12"), "key.password=changeit"),
  pkcs12OfJava8: ssl(...store("trust", "trust-java8.p12"), ...store("key", "key-java8.p12")),
  pkcs12WithoutType: ssl(...store("trust", "trust.p12").slice(1), ...store("key", "key.p12").slice(1)),
  pkcs12WithoutPassword: ssl(...store("trust", "trust-clear.p12").slice(0, 2)),
  pkcs12KeystoreAsTruststore: ssl(...store("trust", "key.p12")),
  pkcs12WithRsa: ssl(...store("trust", "rsa.p12"), ...store("key", "rsa.p12", "pkcs12")),
  protocol: ssl("protocol=TLSv1.2", "endpoint.identification.algorithm="),
  enabledProtocols: ssl("enabled.protocols=TLSv1.3", "cipher.suites=TLS_AES_256_GCM_SHA384"),
};

const REJECTED: readonly (readonly [rejection: string, text: string])[] = [
  ["names a JKS file", ssl(...store("trust", "trust.jks", "JKS"))],
  ["names a JKS file", ssl(...store("key", "key.jks"))],
  ["cannot be opened with ssl.truststore.password", ssl(...store("trust", "trust.p12"), "truststore.password=wrong")],
  ["set ssl.truststore.password", ssl(...store("trust", "trust.p12").slice(0, 2))],
  ["has 0 private keys", ssl(...store("key", "trust.p12"))],
  ["ssl.key.password does not decrypt", ssl(...inline(encryptedKey("aes-256-cbc")), "key.password=wrong")],
];

const PASSWORDS = [
  ' "quoted\\ #=:; ',
  "p\u00e4ss \u20ac \u{1f511}",
  "two\n  lines\r\n\n\ttab\n",
  "\\u0041\\n\\",
  "$" + "{file:/etc/passwd:root}",
  "/* // \u0001\u00007\u007f\u0085\u2028",
];

/** The same strings in every run. */
function randomTexts(pieces: readonly string[], count: number): string[] {
  let state = 1;
  const next = (below: number): number => (state = (state * 48_271) % 2_147_483_647) % below;
  return Array.from({ length: count }, () =>
    Array.from({ length: 1 + next(6) }, () => pieces[next(pieces.length)]).join(""),
  );
}

const PIECES = [..."\"'\\\\\\ \t\n\r\f/*;=:#!$-.,{017anu\u00e4\u20ac", "\\\n", "\\u00e4", "\\\\"];

/** As the operator and `tidemark up` write it. */
const written = (password: string): string =>
  bindingFiles({
    bootstrap: "broker:9092",
    securityProtocol: "SASL_SSL",
    authorities: ca.certificate,
    login: { mechanism: "SCRAM-SHA-512", username: "alice", password },
  })["client.properties"]!;

const certificateLogin = bindingFiles({
  bootstrap: "broker:9092",
  securityProtocol: "SSL",
  authorities: pemFiles["ca.pem"]!,
  login: { mechanism: "certificate", username: "alice", chain: client.certificate, key: client.key },
})["client.properties"]!;

export const samples: readonly Sample[] = [
  ...Object.entries(HANDWRITTEN).map(([name, bytes]) => ({ name, bytes })),
  ...REJECTED.map(([rejection, bytes], at) => ({ name: `rejected-${at}`, bytes, rejection })),
  ...[...PASSWORDS, ...randomTexts(PIECES, 100)].map((password, at) => ({
    name: `written-${at}`,
    bytes: written(password),
    password,
  })),
  { name: "written-certificate", bytes: certificateLogin },
  ...randomTexts(PIECES, 600).map((text, at) => ({
    name: `random-${at}`,
    bytes: jaas(`username=a password=${['"', "'", "x"][at % 3]}${text}${['"', "'", ""][at % 3]};`),
    isRandom: true,
  })),
];
