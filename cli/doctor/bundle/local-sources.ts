import { closeSync, fstatSync, lstatSync, openSync, readSync } from "node:fs";
import path from "node:path";
import { ask } from "#adapters/http-question.ts";
import { TidemarkError } from "#base/errors.ts";
import { isObject, parseJson } from "#base/shape.ts";
import { controllerOf, runningCluster } from "../../client/running.ts";
import { PASSWORD_FILE } from "../../local/client-file.ts";
import {
  type BrokerEntry,
  CLUSTER_FILE,
  type ClusterFile,
  IDENTITY_FILE,
  TOKEN_FILE,
} from "../../local/cluster-file.ts";
import { controllerStatus } from "../../local/controller-client.ts";
import { entriesOf, readText, sizeOf } from "../../local/files.ts";
import { brokerLiveness, controllerLiveness } from "../../local/process-liveness.ts";
import {
  type BundleContents,
  LOG_BYTES_MAX,
  LOG_SHORTENED,
  REQUEST_TIMEOUT_MS,
  RESPONSE_BYTES_MAX,
} from "./bundle-contents.ts";

/* What a bundle reads of the cluster of `tidemark up`. It never opens the files of a broker or of the controller. */

const LOG_FILE = /^(?:broker-\d+|controller|console)\.log(?:\.1)?$/;

const unreachable = (message: string): TidemarkError => new TidemarkError("PEER_UNREACHABLE", message);

/** @throws TidemarkError BAD_INPUT if no cluster was ever started on the directory. */
export function expectDataDirectory(data: string): void {
  if (entriesOf(data).some((name) => [IDENTITY_FILE, CLUSTER_FILE, "logs"].includes(name))) return;
  throw new TidemarkError("BAD_INPUT", `${data} is not a data directory; select a cluster with --data or --cluster`);
}

export async function collectLocal(contents: BundleContents, data: string): Promise<void> {
  const running = await contents.json(CLUSTER_FILE, async () => runningCluster(data));
  if (running === null) contents.lacks("metrics/", "the brokers' addresses are unknown");
  await Promise.all([
    contents.json(IDENTITY_FILE, async () => identityIn(data)),
    contents.json("status.json", () => status(data)),
    collectLogs(contents, data, running),
    ...(running?.brokers ?? []).map((one) =>
      contents.metrics(`metrics/broker-${one.id}.txt`, () => metrics(data, one)),
    ),
  ]);
}

async function collectLogs(contents: BundleContents, data: string, running: ClusterFile | null): Promise<void> {
  const secrets = await Promise.all(
    [TOKEN_FILE, PASSWORD_FILE].map((file) =>
      contents.attempt("logs/", async () => contents.redactor.omit(readText(path.join(data, file))?.trim())),
    ),
  );
  // Logs are included only if the secrets that they might quote are known, and are therefore masked.
  if (secrets.includes(null)) return;
  const found = await contents.attempt("logs/", async () => entriesOf(path.join(data, "logs")));
  if (found === null) return;
  const names = found.filter((name) => LOG_FILE.test(name));
  if (names.length === 0) return contents.lacks("logs/", "there are no log files");
  for (const name of ["controller.log", ...(running?.brokers ?? []).map(({ id }) => `broker-${id}.log`)]) {
    if (!names.includes(name)) contents.lacks(`logs/${name}`, "the file does not exist");
  }
  const collectLog = (name: string): Promise<void> =>
    contents.log(`logs/${name}`, async () => {
      const file = path.join(data, "logs", name);
      const text = tailOf(file);
      if (sizeOf(file) > LOG_BYTES_MAX) contents.lacks(`logs/${name}`, LOG_SHORTENED);
      return text;
    });
  await Promise.all(names.map(collectLog));
}

function identityIn(data: string): object {
  const identity = parseJson(readText(path.join(data, IDENTITY_FILE)) ?? "");
  if (isObject(identity)) return identity;
  throw new TidemarkError("BAD_INPUT", "the file is missing or is not valid JSON");
}

async function status(data: string): Promise<object> {
  // Only this cluster's controller gets the token.
  const isGone = (await controllerLiveness(data, runningCluster(data))) === "gone";
  const response = isGone ? null : await controllerStatus(controllerOf(data));
  if (response === null) throw unreachable("the controller does not respond");
  return response;
}

async function metrics(data: string, broker: BrokerEntry): Promise<string> {
  if ((await brokerLiveness(data, broker)) === "gone") throw unreachable(`broker ${broker.id} is not running`);
  const { hostname, port } = new URL(broker.http);
  const reply = await ask(
    { host: hostname, port: Number(port) },
    { method: "GET", path: "/metrics", body: null, timeoutMs: REQUEST_TIMEOUT_MS, token: "" },
    { credentials: null, bytesMax: RESPONSE_BYTES_MAX },
  );
  if ("status" in reply && reply.status === 200) return reply.text;
  throw unreachable(`broker ${broker.id} does not respond`);
}

function tailOf(file: string): string {
  if (!lstatSync(file).isFile()) throw new TidemarkError("BAD_INPUT", "it is not a regular file");
  const descriptor = openSync(file, "r");
  try {
    const position = Math.max(0, fstatSync(descriptor).size - LOG_BYTES_MAX);
    const bytes = Buffer.alloc(LOG_BYTES_MAX);
    return bytes.toString("utf8", 0, readSync(descriptor, bytes, { position }));
  } finally {
    closeSync(descriptor);
  }
}
