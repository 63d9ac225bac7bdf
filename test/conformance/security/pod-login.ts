import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { parseAllDocuments } from "yaml";
import { TokenMaker } from "../../../broker/security/testing/token-maker.ts";
import { Site } from "../../../cli/up/testing/site.ts";
import { customResource } from "../../harness/custom-resource.ts";
import { type Command, Program } from "../../harness/program.ts";
import { root } from "../../harness/root.ts";

const EXAMPLE = "examples/pods/with-token.yaml";
const LIMIT_MS = 120_000;

interface Resource {
  readonly kind: string;
  readonly data?: Readonly<Record<string, string>>;
}

/** The settings that the example gives to Kafka's own client, with other places for its files. */
function settingsFor({ token, ca }: { token: string; ca: string }): string {
  const resources = parseAllDocuments(readFileSync(path.join(root, EXAMPLE), "utf8"));
  const { data = {} } = resources.map((one) => one.toJS() as Resource).find(({ kind }) => kind === "ConfigMap") ?? {};
  const settings = data["client.properties"] ?? "";
  const [url] = /file:\/\/\/\S+/.exec(settings) ?? [];
  if (url === undefined) throw new Error(`${EXAMPLE} names no file with a token`);
  return settings.replace(url, `file://${token}`).replace(/(?<=^ssl.truststore.location=).*/m, ca);
}

/**
 * Whether Kafka's own tool logs in as the example of a pod has it: with a token from a file, and no password. Null, or
 * what it says.
 * @param classPath  starts a program of Kafka's jars.
 */
export async function podLogin(classPath: Command): Promise<string | null> {
  const maker = new TokenMaker("RS256");
  const site = new Site();
  try {
    const [cluster, token, config] = ["cluster.yaml", "pod-token", "pod.properties"].map((name) =>
      path.join(site.folder, name),
    ) as [string, string, string];
    const oauth = { issuer: "kubernetes", audience: "orders", jwks: { keys: [maker.jwk] } };
    const spec = { replicas: 1, listeners: [{ port: 9092, tls: {}, authentication: { oauth } }] };
    const metadata = { name: "orders" };
    writeFileSync(cluster, JSON.stringify(customResource("Cluster", metadata, spec)));
    const seconds = Math.floor(Date.now() / 1000);
    const claims = { iss: "kubernetes", aud: ["orders"], sub: "billing", iat: seconds, exp: seconds + 3600 };
    writeFileSync(token, maker.token(claims));
    writeFileSync(config, settingsFor({ token, ca: path.join(site.folder, "tls", "ca.crt") }));
    await site.up("-f", cluster).ready();
    const allowed = `-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=file://${token}`;
    const { file, args, env } = classPath;
    const tool = { file, args: [allowed, ...args, "org.apache.kafka.tools.TopicCommand"], ...(env && { env }) };
    const { bootstrap } = site.clusterFile();
    const asked = ["--bootstrap-server", bootstrap, "--command-config", config, "--create", "--topic", "from-a-pod"];
    const run = new Program(tool, asked, LIMIT_MS);
    await run.end();
    return run.code === 0 && run.out.includes("Created topic from-a-pod") ? null : run.out + run.err;
  } finally {
    await site.dispose();
  }
}
