/**
 * Properties files in both directions, against Kafka's own classes: `--command-config` reads what Java reads, and Java
 * reads what the operator and `tidemark up` write. Needs Java, Maven and OpenSSL; says so without Java or Maven.
 */
import { X509Certificate } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import path from "node:path";
import { isTidemarkError } from "#base/errors.ts";
import { javaArguments, kafkaJars, run } from "../../harness/systems/jars.ts";
import { clientConfigIn } from "../../../cli/client/client-security.ts";
import { Site } from "../../../cli/up/testing/site.ts";
import { pemFiles, type Sample, samples } from "./files.ts";

const hex = (text: string): string => Buffer.from(text).toString("hex");

const digestsOf = (pem: unknown): string[] =>
  (typeof pem === "string" ? pem.split(/(?=-----BEGIN)/) : []).map((one) =>
    new X509Certificate(one).fingerprint256.replaceAll(":", "").toLowerCase(),
  );

/** In the form that ReadConfig.java prints. */
function ourReading(file: string): string {
  try {
    const { sasl, tls } = clientConfigIn(file).security;
    const login =
      sasl && "username" in sasl ? [`username=${hex(sasl.username)}`, `password=${hex(sasl.password)}`] : [];
    if (tls === undefined) return login.join(" ");
    const versions = new Set([tls.minVersion ?? "TLSv1.2", tls.maxVersion ?? "TLSv1.3"]);
    const stores = [`trusted=${digestsOf(tls.ca).sort().join()}`, `chain=${digestsOf(tls.cert).join()}`];
    return [...login, ...stores, `versions=${[...versions].join()}`].join(" ");
  } catch (error) {
    if (isTidemarkError(error)) return `rejected: ${error.message}`;
    throw error;
  }
}

function isRight({ password, rejection, isRandom }: Sample, { ours, java }: { ours: string; java: string }): boolean {
  if (rejection !== undefined) return ours.startsWith("rejected") && ours.includes(rejection);
  if (java === "rejected") return isRandom === true;
  return ours === java && (password === undefined || java.includes(` password=${hex(password)} `));
}

/** Keys in forms that Node does not write: PBE with 3DES, which Kafka's documentation shows, and RSA in PKCS#12. */
async function writeWithOpenssl(cwd: string): Promise<void> {
  const commands = [
    "req -x509 -newkey rsa:2048 -subj /CN=rsa -nodes -keyout rsa.key -out rsa.crt",
    "pkcs12 -export -inkey rsa.key -in rsa.crt -passout pass:changeit -out rsa.p12",
    "pkcs8 -topk8 -v1 PBE-SHA1-3DES -in rsa.key -passout pass:changeit",
    "x509 -in rsa.crt",
  ];
  const outputs: string[] = [];
  for (const command of commands) {
    const { status, output } = await run("openssl", command.split(" "), { cwd });
    if (status !== 0) throw new Error(`openssl ${command}: ${output}`);
    outputs.push(output);
  }
  writeFileSync(path.join(cwd, "encrypted.pem"), outputs.slice(2).join(""));
}

async function check(jars: string, site: Site): Promise<boolean> {
  writeFileSync(path.join(site.folder, "admin-password"), 'p\u00e4ss\n "\\ \u20ac\u{1f511}\n');
  const up = site.up("--secure", "--brokers", "1");
  const cwd = path.join(site.folder, "samples");
  mkdirSync(cwd);
  for (const [name, text] of Object.entries(pemFiles)) writeFileSync(path.join(cwd, name), text);
  for (const { name, bytes } of samples) writeFileSync(path.join(cwd, `${name}.properties`), bytes);
  await Promise.all([writeWithOpenssl(cwd), up.ready()]);
  const program = [path.join(import.meta.dirname, "ReadConfig.java"), path.join(site.folder, "client.properties")];
  const quickStart = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"];
  const { status, output } = await run("java", [...quickStart, ...javaArguments(jars, "256m"), ...program], { cwd });
  const readings = new Map(output.split("\n").map((line) => line.split("\t") as [string, string]));
  if (status !== 0 || readings.get("authenticated") !== "1") throw new Error(`Java failed: ${output.slice(-3000)}`);
  console.log("Java authenticates with the client.properties of `tidemark up`");
  let [accepted, wrong] = [0, 0];
  for (const sample of samples) {
    const file = `${sample.name}.properties`;
    const both = { ours: ourReading(path.join(cwd, file)), java: readings.get(file) ?? "missing" };
    if (both.java !== "rejected") accepted++;
    if (isRight(sample, both)) continue;
    wrong++;
    console.log(
      `${file}: ${JSON.stringify(String(sample.bytes).slice(-100))}\n  Java: ${both.java}\n  ours: ${both.ours}`,
    );
  }
  console.log(`${samples.length} files, of which Java accepts ${accepted}; ${wrong} differences`);
  return wrong === 0;
}

const jars = await kafkaJars();
if (jars.ok) {
  const site = new Site();
  try {
    const isSound = await check(jars.folder, site);
    console.log(isSound ? "client config check: passed" : "client config check: FAILED");
    process.exitCode = isSound ? 0 : 1;
  } finally {
    await site.dispose();
  }
} else {
  console.log(`client config check: not run, ${jars.reason}`);
  process.exitCode = 1;
}
