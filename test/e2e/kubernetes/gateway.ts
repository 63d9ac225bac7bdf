import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import path from "node:path";
import { pipeline } from "node:stream";
import { CustomObjectsApi } from "@kubernetes/client-node";
import { run } from "../../harness/kubernetes/shell.ts";
import type { Kube } from "./kube.ts";

const MODULE = "sigs.k8s.io/gateway-api@v1.5.1";
const ROUTES = { group: "gateway.networking.k8s.io", version: "v1", plural: "tlsroutes" };
const RECORD_HEADER_BYTES = 5;

/** kubectl's options that name the Gateway and TLSRoute CRDs of Gateway API's standard channel. */
export async function gatewayCrdOptions(): Promise<string[]> {
  const module = JSON.parse(await run("go", ["mod", "download", "-json", MODULE], { folder: tmpdir() })) as {
    Dir: string;
  };
  return ["gateways", "tlsroutes"].map(
    (plural) => `--filename=${path.join(module.Dir, "config/crd/standard", `${ROUTES.group}_${plural}.yaml`)}`,
  );
}

interface TlsRoute {
  readonly metadata: { readonly name: string; readonly generation: number };
  readonly spec: {
    readonly parentRefs: readonly object[];
    readonly hostnames: readonly string[];
    readonly rules: readonly [{ readonly backendRefs: readonly [{ readonly name: string; readonly port: number }] }];
  };
}

/** The SNI host of a TLS record with a ClientHello (RFC 8446, 4.1.2; RFC 6066, 3); "" if it has none. */
function serverNameIn(record: Buffer): string {
  let at = RECORD_HEADER_BYTES + 4 + 2 + 32;
  // The session id, the cipher suites and the compression methods each start with their length.
  for (const lengthBytes of [1, 2, 1]) at += lengthBytes + record.readUIntBE(at, lengthBytes);
  for (at += 2; at < record.length; at += 4 + record.readUInt16BE(at + 2)) {
    if (record.readUInt16BE(at) === 0) return record.toString("ascii", at + 9, at + 9 + record.readUInt16BE(at + 7));
  }
  return "";
}

/** A stand-in for a Gateway in Passthrough mode: one port, configured only from a namespace's TLSRoutes. */
export class SniGateway {
  /** The hosts for which a connection was forwarded. */
  readonly forwarded = new Set<string>();
  readonly #kube: Kube;
  readonly #api: CustomObjectsApi;
  readonly #namespace: string;
  readonly #backends = new Map<string, { host: string; port: number }>();
  readonly #server = createServer((socket) => this.#forward(socket));

  constructor(kube: Kube, namespace: string) {
    this.#kube = kube;
    this.#api = kube.config.makeApiClient(CustomObjectsApi);
    this.#namespace = namespace;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  async listen(): Promise<void> {
    await once(this.#server.listen(0, "127.0.0.1"), "listening");
  }

  close(): void {
    this.#server.close();
  }

  async routes(): Promise<readonly TlsRoute[]> {
    const list: unknown = await this.#api.listNamespacedCustomObject({ ...ROUTES, namespace: this.#namespace });
    return (list as { items: TlsRoute[] }).items;
  }

  /** Configures the proxy from the current TLSRoutes, and reports them as accepted. */
  async accept(): Promise<void> {
    const namespace = this.#namespace;
    for (const route of await this.routes()) {
      const { name, port } = route.spec.rules[0].backendRefs[0];
      const { spec } = await this.#kube.core.readNamespacedService({ namespace, name });
      if (spec?.type !== "ClusterIP" || !spec.clusterIP) throw new Error(`${name} is not a ClusterIP Service`);
      for (const host of route.spec.hostnames) this.#backends.set(host, { host: spec.clusterIP, port });
      const at = { observedGeneration: route.metadata.generation, lastTransitionTime: new Date().toISOString() };
      const conditions = ["Accepted", "ResolvedRefs"].map((type) => ({
        type,
        status: "True",
        reason: type,
        message: "",
        ...at,
      }));
      const parents = route.spec.parentRefs.map((parentRef) => ({
        parentRef,
        controllerName: "tidemark.dev/e2e",
        conditions,
      }));
      const body = { ...route, status: { parents } };
      await this.#api.replaceNamespacedCustomObjectStatus({ ...ROUTES, namespace, name: route.metadata.name, body });
    }
  }

  #forward(client: Socket): void {
    let hello = Buffer.alloc(0);
    const onData = (chunk: Buffer): void => {
      hello = Buffer.concat([hello, chunk]);
      if (hello.length < RECORD_HEADER_BYTES || hello.length < RECORD_HEADER_BYTES + hello.readUInt16BE(3)) return;
      client.off("data", onData);
      const host = serverNameIn(hello);
      const address = this.#backends.get(host);
      if (address === undefined) return void client.destroy();
      this.forwarded.add(host);
      const backend = connect(address);
      backend.write(hello);
      pipeline(client, backend, client, () => backend.destroy());
    };
    client.on("data", onData).on("error", () => client.destroy());
  }
}
