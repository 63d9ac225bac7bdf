import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import type { IncomingMessage, RequestListener } from "node:http";
import https from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import path from "node:path";
import tls from "node:tls";
import type { Timer } from "../../../base/clock.ts";
import { FakeClock } from "../../../base/testing/fake-clock.ts";
import type { ObjectStore } from "../../../ports/object-store.ts";
import { newCertificate } from "../../tls/authority.ts";
import { authorityOf, thisHour } from "../../tls/testing/certificates.ts";
import { AzureStore } from "../azure-store.ts";
import { GcsStore } from "../gcs-store.ts";
import { serviceAccountKey } from "./service-account.ts";
import { startTokenEndpoint, type TokenEndpoint } from "./token-endpoint.ts";

export type Cloud = "azure" | "gcs";

const RETRY_DELAY_MS_MAX = 5000;

/** Skips the delays between attempts. Deadlines still need `advance`. */
class RetryingClock extends FakeClock {
  readonly delaysMs: number[] = [];

  override after(delayMs: number, fn: () => void): Timer {
    if (delayMs > RETRY_DELAY_MS_MAX) return super.after(delayMs, fn);
    this.delaysMs.push(delayMs);
    const immediate = setImmediate(fn);
    return { cancel: () => clearImmediate(immediate) };
  }
}

const ca = await authorityOf("cloud");
const own = await newCertificate(ca, { name: "cloud", hosts: ["127.0.0.1"], validity: thisHour() });

/** The same for all scenes, because the adapters read the system's CAs once. */
export const loopbackCertificate = { ca: ca.certificate, cert: own.certificate, key: own.key };

/** A scripted store, a token endpoint and a directory of credentials. Every secret contains the word SECRET. */
export class CloudScene {
  readonly directory = mkdtempSync(path.join(tmpdir(), "tidemark-cloud-"));
  readonly clock = new RetryingClock();
  readonly requests: IncomingMessage[] = [];
  readonly #ends: (() => void)[] = [];
  #issuer: TokenEndpoint | null = null;
  #hasIdentity = false;

  constructor() {
    for (const name of Object.keys(process.env))
      if (/^(AWS|AZURE|GOOGLE)_|_PROXY$/i.test(name)) delete process.env[name];
    this.write("ca.crt", loopbackCertificate.ca);
    this.write("AZURE_STORAGE_SAS_TOKEN", "?sv=2020-12-06&sig=SECRET\n");
    for (const name of ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"]) this.write(name, "SECRET");
    this.write("credentials.json", serviceAccountKey("SECRET"));
  }

  /** Returns the file's path. */
  write(name: string, text: string): string {
    writeFileSync(path.join(this.directory, name), text);
    return path.join(this.directory, name);
  }

  /** The token endpoint of every store of this scene. */
  async issuer(certificate = loopbackCertificate): Promise<TokenEndpoint> {
    if (this.#issuer !== null) return this.#issuer;
    const trusted = tls.getCACertificates();
    tls.setDefaultCACertificates([loopbackCertificate.ca]);
    const issuer = await startTokenEndpoint(certificate);
    this.#ends.push(
      () => tls.setDefaultCACertificates(trusted),
      () => issuer.close(),
    );
    this.#issuer = issuer;
    return issuer;
  }

  /** Stores that are opened afterwards use workload identity. */
  async startIssuer(): Promise<TokenEndpoint> {
    const issuer = await this.issuer();
    Object.assign(process.env, {
      AZURE_CLIENT_ID: "client",
      AZURE_TENANT_ID: "tenant",
      AZURE_AUTHORITY_HOST: `${issuer.url}/`,
      AZURE_FEDERATED_TOKEN_FILE: this.write("token", "SECRET-1"),
    });
    this.#hasIdentity = true;
    return issuer;
  }

  /** A store with the prefix `p`, whose server calls `respond` before it has read the request's body. */
  async open(cloud: Cloud | "s3", respond: RequestListener, scheme = "https"): Promise<ObjectStore> {
    const server = https.createServer(loopbackCertificate, (request, response) => {
      this.requests.push(request);
      respond(request, response);
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    const { directory, clock } = this;
    const endpoint = `${scheme}://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const identity = { tokenFile: path.join(directory, "token"), audience: "identitynamespace:pool:provider" };
    const tokenUrl = `${(await this.issuer()).url}/v1/token`;
    const credentials = this.#hasIdentity
      ? ({ source: "podIdentity", ...identity, tokenUrl } as const)
      : ({ source: "files", directory, tokenUrl } as const);
    const place = { endpoint, bucket: "bucket", prefix: "p", caFile: path.join(directory, "ca.crt"), credentials };
    let store: ObjectStore;
    if (cloud === "azure") store = new AzureStore({ kind: cloud, account: "account", ...place }, clock);
    else if (cloud === "gcs") store = new GcsStore({ kind: cloud, ...place }, clock);
    else {
      const { S3Store } = await import("../s3-store.ts");
      store = new S3Store({ kind: cloud, region: "us-east-1", forcePathStyle: true, ...place }, clock);
    }
    this.#ends.push(
      () => store.close(),
      () => server.close().closeAllConnections(),
    );
    return store;
  }

  close(): void {
    for (const end of this.#ends) end();
    rmSync(this.directory, { recursive: true });
  }
}

/** A response with the headers by which both adapters recognize their service. */
export const reply =
  (status: number, body = "", headers: Record<string, string> = {}): RequestListener =>
  (_, response) => {
    const own = { "x-ms-request-id": "1", "x-goog-generation": "1", "content-length": Buffer.byteLength(body) };
    response.writeHead(status, { ...own, ...headers }).end(body);
  };

/** An error in the form of both services. Its message repeats the credentials. */
export const rejection =
  (status: number, code: string, headers: Record<string, string> = {}): RequestListener =>
  (request, response) => {
    const error = {
      code: status,
      errors: [{ reason: code }],
      message: `${request.url} ${request.headers.authorization}`,
    };
    reply(status, JSON.stringify({ error }), { "x-ms-error-code": code, ...headers })(request, response);
  };
