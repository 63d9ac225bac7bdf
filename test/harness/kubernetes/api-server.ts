import type { ChildProcess } from "node:child_process";
import { generateKeyPairSync, randomBytes } from "node:crypto";
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { request } from "node:https";
import { tmpdir } from "node:os";
import path from "node:path";
import type { KubeConfig } from "@kubernetes/client-node";
import { freePorts } from "#adapters/free-port.ts";
import { requirePrograms } from "#testing/system-packages.ts";
import { hasExited, spawnLogged } from "#testing/processes.ts";
import { until } from "#testing/until.ts";
import { testKubeConfig } from "../../../operator/adapters/kubernetes/testing/kube-config.ts";
import { ensureBinaries } from "./binaries.ts";

const REQUEST_LIMIT_MS = 60_000;

export const usesOwnBuild = process.env["KUBEBUILDER_ASSETS"] === undefined;

/** What the API server answered. */
export interface Answer {
  readonly status: number;
  readonly body: Record<string, unknown>;
  /** Warnings of its headers. */
  readonly warnings: readonly string[];
}

export interface Call {
  readonly method: "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
  readonly path: string;
  readonly body?: unknown;
  readonly contentType?: string;
  readonly accept?: string;
}

/** A kube-apiserver and its etcd, alone, on free ports of this machine: no nodes, no controllers. */
export class ApiServer {
  readonly #folder: string;
  readonly #port: number;
  readonly #token: string;
  readonly #processes: readonly ChildProcess[];

  private constructor(at: { folder: string; port: number; token: string; processes: readonly ChildProcess[] }) {
    this.#folder = at.folder;
    this.#port = at.port;
    this.#token = at.token;
    this.#processes = at.processes;
    process.once("exit", this.#onExit);
  }

  /** Resolves once it is ready. `say` hears of what takes minutes on a machine that never did this. */
  static async start(say: (line: string) => void, otherApiServer?: string): Promise<ApiServer> {
    const { etcd: etcdCommand, apiServer: apiServerCommand } = await commands(say);
    const folder = mkdtempSync(path.join(tmpdir(), "tidemark-crds-"));
    const [etcdPort, peerPort, port] = await freePorts("127.0.0.1", 3);
    const token = randomBytes(16).toString("hex");
    const at = (name: string): string => path.join(folder, name);
    const { privateKey } = generateKeyPairSync("rsa", {
      modulusLength: 2048,
      publicKeyEncoding: { type: "spki", format: "pem" },
      privateKeyEncoding: { type: "pkcs1", format: "pem" },
    });
    writeFileSync(at("service-accounts.key"), privateKey, { mode: 0o600 });
    writeFileSync(at("tokens.csv"), `${token},admin,admin,system:masters\n`, { mode: 0o600 });
    const etcd = run(folder, "etcd", [
      etcdCommand,
      ...[`--data-dir=${at("etcd")}`, "--unsafe-no-fsync=true"],
      ...[`--listen-client-urls=${local(etcdPort)}`, `--advertise-client-urls=${local(etcdPort)}`],
      ...[`--listen-peer-urls=${local(peerPort)}`, `--initial-advertise-peer-urls=${local(peerPort)}`],
      `--initial-cluster=default=${local(peerPort)}`,
    ]);
    const apiServer = run(folder, "kube-apiserver", [
      otherApiServer ?? apiServerCommand,
      ...[
        `--etcd-servers=${local(etcdPort)}`,
        `--cert-dir=${at("certificates")}`,
        `--token-auth-file=${at("tokens.csv")}`,
      ],
      ...["--bind-address=127.0.0.1", `--secure-port=${port}`, "--authorization-mode=RBAC"],
      ...["--service-cluster-ip-range=10.96.0.0/16", "--service-account-issuer=https://kubernetes.default.svc"],
      ...[`--service-account-key-file=${at("service-accounts.key")}`],
      ...[`--service-account-signing-key-file=${at("service-accounts.key")}`],
      // On by default since 1.35. Another API server may be too old to know the gate.
      ...(usesOwnBuild && otherApiServer === undefined ? ["--feature-gates=PodTopologyLabelsAdmission=true"] : []),
    ]);
    const server = new ApiServer({ folder, port: port ?? 0, token, processes: [apiServer, etcd] });
    try {
      await server.#whenReady();
    } catch (error) {
      await server.stop({ keepsLogs: true });
      throw error;
    }
    return server;
  }

  async #whenReady(): Promise<void> {
    const isReady = async (): Promise<boolean> => (await this.call({ method: "GET", path: "/readyz" })).status === 200;
    await until(`the API server is ready (see the logs in ${this.#folder})`, isReady, {
      retriesErrors: true,
      hasExited: () => this.#processes.some(hasExited),
    });
  }

  /** For the operator's own adapters, as an administrator. */
  kubeConfig(): KubeConfig {
    return testKubeConfig({ server: `https://127.0.0.1:${this.#port}`, token: this.#token });
  }

  /** With these variables a process reaches the API server as a pod does, as an administrator. */
  podEnvironment(): Record<string, string> {
    const account = path.join(this.#folder, "var/run/secrets/kubernetes.io/serviceaccount");
    mkdirSync(account, { recursive: true });
    copyFileSync(path.join(this.#folder, "certificates", "apiserver.crt"), path.join(account, "ca.crt"));
    writeFileSync(path.join(account, "token"), this.#token, { mode: 0o600 });
    return {
      KUBERNETES_SERVICE_HOST: "127.0.0.1",
      KUBERNETES_SERVICE_PORT: String(this.#port),
      SERVICE_ACCOUNT_ROOT: this.#folder,
    };
  }

  /** One request as an administrator. */
  call({
    method,
    path: target,
    body,
    contentType = "application/json",
    accept = "application/json",
  }: Call): Promise<Answer> {
    const text = body === undefined ? "" : JSON.stringify(body);
    return new Promise((resolve, reject) => {
      const ask = request(
        {
          host: "127.0.0.1",
          port: this.#port,
          path: target,
          method,
          // Its certificate is of its own making, in a folder of ours.
          rejectUnauthorized: false,
          timeout: REQUEST_LIMIT_MS,
          headers: {
            authorization: `Bearer ${this.#token}`,
            accept,
            ...(body === undefined ? {} : { "content-type": contentType, "content-length": Buffer.byteLength(text) }),
          },
        },
        (response) => {
          const chunks: Buffer[] = [];
          response.on("data", (chunk: Buffer) => chunks.push(chunk));
          response.on("error", reject);
          response.on("end", () => {
            const answered = Buffer.concat(chunks).toString();
            const warnings = [response.headersDistinct["warning"] ?? []].flat();
            resolve({ status: response.statusCode ?? 0, body: parsed(answered), warnings });
          });
        },
      );
      ask.on("timeout", () => ask.destroy(new Error(`no answer to ${method} ${target}`)));
      ask.on("error", reject);
      ask.end(text);
    });
  }

  readonly #onExit = (): void => {
    this.#kill();
    rmSync(this.#folder, { recursive: true, force: true });
  };

  /** Nothing in them is worth an orderly end. */
  #kill(): void {
    for (const child of this.#processes) child.kill("SIGKILL");
  }

  async stop({ keepsLogs = false } = {}): Promise<void> {
    process.off("exit", this.#onExit);
    const running = this.#processes.filter((child) => !hasExited(child));
    const ended = running.map((child) => new Promise((resolve) => child.once("exit", resolve)));
    this.#kill();
    await Promise.all(ended);
    if (!keepsLogs) rmSync(this.#folder, { recursive: true, force: true });
  }
}

const local = (port: number | undefined): string => `http://127.0.0.1:${port}`;

function parsed(text: string): Record<string, unknown> {
  try {
    return JSON.parse(text) as Record<string, unknown>;
  } catch {
    return { text };
  }
}

const run = (folder: string, name: string, [file = "", ...args]: readonly string[]): ChildProcess =>
  spawnLogged({ file, args }, path.join(folder, `${name}.log`));

/** `KUBEBUILDER_ASSETS` as for envtest; without it this machine's own, which the first run builds. */
async function commands(say: (line: string) => void): Promise<{ etcd: string; apiServer: string }> {
  const assets = process.env["KUBEBUILDER_ASSETS"];
  if (assets !== undefined) {
    return { etcd: path.join(assets, "etcd"), apiServer: path.join(assets, "kube-apiserver") };
  }
  requirePrograms(["etcd"]);
  return { etcd: "etcd", apiServer: (await ensureBinaries(say)).at("kube-apiserver") };
}
