import { createServer, type Server, type Socket } from "node:net";
import { PassThrough } from "node:stream";
// Its parts, not its index: that has a class for each resource of Kubernetes, 50 MB in memory.
import type { KubeConfig } from "@kubernetes/client-node/dist/config.js";
import { WebSocketHandler } from "@kubernetes/client-node/dist/web-socket-handler.js";

interface PodPort {
  readonly namespace: string;
  readonly pod: string;
  readonly port: number;
}

/** Channels of a forwarded port in its WebSocket. */
const [DATA, ERRORS] = [0, 1];
const PORT_BYTES = 2;

/** The part of a WebSocket that is needed of the client library's. */
interface Tunnel {
  onclose: (() => void) | null;
  close(): void;
}

/**
 * A port of this machine behind which a port of a pod is, through the API server. Whoever uses this machine can
 * connect to it while it stands, as with `kubectl port-forward`.
 */
export class PodRelay {
  readonly #config: KubeConfig;
  readonly #to: PodPort;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  /** Why the last connection did not reach the pod; null while all is well. */
  fault: string | null = null;
  /** The API server has denied the user a tunnel, as it will for every pod. */
  isDenied = false;

  private constructor(config: KubeConfig, to: PodPort) {
    this.#config = config;
    this.#to = to;
    this.#server = createServer((socket) => void this.#forward(socket));
  }

  static async to(config: KubeConfig, to: PodPort): Promise<PodRelay> {
    const relay = new PodRelay(config, to);
    await new Promise<void>((resolve, reject) => {
      relay.#server.once("error", reject);
      relay.#server.listen(0, "127.0.0.1", resolve);
    });
    return relay;
  }

  /** Of this machine. */
  get port(): number {
    const address = this.#server.address();
    return typeof address === "object" && address !== null ? address.port : 0;
  }

  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  async #forward(socket: Socket): Promise<void> {
    this.#sockets.add(socket);
    socket.setNoDelay(true);
    // Whatever went wrong, the client sees its connection end, and tries again.
    socket.on("error", () => {});
    socket.once("close", () => this.#sockets.delete(socket));
    try {
      const tunnel = await this.#open(socket);
      // What has come is still written.
      tunnel.onclose = () => socket.destroySoon();
      if (socket.destroyed) tunnel.close();
      socket.once("close", () => tunnel.close());
    } catch (error) {
      this.fault = faultOf(error, this.#to);
      this.isDenied = /\((forbidden|unauthorized)\)$/.test(this.fault);
      socket.destroy();
    }
  }

  async #open(socket: Socket): Promise<Tunnel> {
    const { namespace, pod, port } = this.#to;
    // The library closes these when the server says that a stream is at its end: by default our own output.
    const inert = { stdin: new PassThrough(), stdout: new PassThrough(), stderr: new PassThrough() };
    const handler = new WebSocketHandler(this.#config, undefined, inert);
    const begun = new Set<number>();
    const onBytes = (channel: number, bytes: Buffer): boolean => {
      if (channel > ERRORS) return false;
      // Each channel begins with the number of the port.
      const rest = begun.has(channel) ? bytes : bytes.subarray(PORT_BYTES);
      begun.add(channel);
      if (rest.length === 0) return true;
      if (channel === DATA) return socket.write(rest) || true;
      this.fault = `pod ${namespace}/${pod}: ${rest.toString().split("\n", 1)[0]}`;
      socket.destroy();
      return true;
    };
    const path = `/api/v1/namespaces/${namespace}/pods/${pod}/portforward?ports=${port}`;
    const tunnel = await handler.connect(path, null, onBytes);
    WebSocketHandler.handleStandardInput(tunnel, socket, DATA);
    return tunnel as unknown as Tunnel;
  }
}

/** In words what the library has as the text of an error: the status with which the tunnel was refused. */
function faultOf(error: unknown, { namespace, pod }: PodPort): string {
  const says = (error as { message?: unknown } | null)?.message;
  const message = typeof says === "string" && says !== "" ? says.split("\n", 1)[0]! : "no reason given";
  const status = /^Unexpected server response: (\d+)/.exec(message)?.[1];
  if (status === "403") {
    return `the kubeconfig's user may not get and create pods/portforward in namespace ${namespace} (forbidden)`;
  }
  if (status === "401") return "the API server rejected the kubeconfig's credentials (unauthorized)";
  return status === "404" ? `there is no pod ${namespace}/${pod}` : `pod ${namespace}/${pod}: ${message}`;
}
