import { createHash, createHmac } from "node:crypto";
import { cpSync, readFileSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import path from "node:path";
import { freePorts } from "#adapters/free-port.ts";
import { signed } from "#adapters/object-store/azure-shared-key.ts";
import { sendRequest } from "#adapters/object-store/http-request.ts";
import { AZURE_ACCOUNT_KEY, type AzureSettings } from "#contract/object-store-settings.ts";
import { BUCKET, HOST, run } from "./s3-server.ts";
import { cached, Emulator } from "./emulator.ts";

export const AZURE_ACCOUNT = "tidemark";
/** Valid only for emulators that the tests start. */
const KEY = Buffer.alloc(64, "azurite");

/** A service SAS for the container. */
export function sasToken(permissions = "rwdl", expiry = "2099-01-01T00:00:00Z"): string {
  const [version, resource] = ["2020-12-06", `/blob/${AZURE_ACCOUNT}/${BUCKET}`];
  const fields = [permissions, "", expiry, resource, "", "", "", version, "c", "", "", "", "", "", "", ""];
  const sig = createHmac("sha256", KEY).update(fields.join("\n")).digest("base64");
  return new URLSearchParams({ sv: version, sr: "c", sp: permissions, se: expiry, sig }).toString();
}

export async function installAzurite(): Promise<string> {
  const source = path.join(import.meta.dirname, "azurite");
  const lock = createHash("sha256").update(readFileSync(path.join(source, "package-lock.json")));
  const directory = await cached(`azurite-${lock.digest("hex").slice(0, 12)}`, (cwd) => {
    cpSync(source, cwd, { recursive: true });
    return run("npm", ["ci", "--ignore-scripts", "--no-audit"], { cwd });
  });
  return path.join(directory, "node_modules/azurite/dist/src/blob/main.js");
}

async function createContainer({ endpoint, caFile }: AzureSettings): Promise<number | undefined> {
  const request = await signed(
    { method: "PUT", url: `${endpoint}/${BUCKET}?restype=container`, headers: { "x-ms-version": "2026-02-06" } },
    { accountName: AZURE_ACCOUNT, accountKey: KEY },
  );
  const agents = {
    httpAgent: new http.Agent(),
    httpsAgent: new https.Agent(caFile ? { ca: readFileSync(caFile) } : {}),
  };
  return (await sendRequest(request, agents, AbortSignal.timeout(10_000))).resume().statusCode;
}

interface AzuriteOptions {
  /** Default: loopback. */
  readonly host?: string;
  /** With TLS, Azurite also accepts bearer tokens. It checks their claims, but not their signatures. */
  readonly tls?: { readonly caFile: string; readonly certificateFile: string; readonly keyFile: string };
}

/** Installs Azurite if necessary, and starts its blob service with its data in `directory`. */
export async function startAzurite(
  directory: string,
  { host = HOST, tls }: AzuriteOptions = {},
): Promise<Emulator<AzureSettings>> {
  const main = await installAzurite();
  const [port = 0] = await freePorts(host, 1);
  const args = [main, "--blobHost", host, "--blobPort", String(port), "--location", directory];
  args.push("--disableTelemetry", "--disableProductStyleUrl", "--silent");
  if (tls !== undefined) args.push("--oauth", "basic", "--cert", tls.certificateFile, "--key", tls.keyFile);
  const endpoint = `${tls === undefined ? "http" : "https"}://${host}:${port}/${AZURE_ACCOUNT}`;
  const place = { endpoint, account: AZURE_ACCOUNT, bucket: BUCKET, prefix: "", ...(tls && { caFile: tls.caFile }) };
  const settings = { kind: "azure", ...place, credentials: { source: "environment" } } as const;
  const secret = { [AZURE_ACCOUNT_KEY]: KEY.toString("base64") };
  const emulator = new Emulator<AzureSettings>({
    ...{ directory, port, program: process.execPath, args, settings, secret, env: secret },
    serverEnv: { AZURITE_ACCOUNTS: `${AZURE_ACCOUNT}:${KEY.toString("base64")}` },
    createBucket: () => createContainer(settings),
  });
  await emulator.start();
  return emulator;
}
