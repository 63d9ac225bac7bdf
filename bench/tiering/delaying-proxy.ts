import { once } from "node:events";
import { Agent, createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { parentPort, Worker, workerData } from "node:worker_threads";

const HOST = "127.0.0.1";

interface ProxyOptions {
  /** Of a server on loopback. */
  readonly port: number;
  readonly delayMs: number;
}

export interface DelayingProxy {
  readonly endpoint: string;
  stop(): Promise<unknown>;
}

/** An HTTP proxy on loopback that delays each request. It has its own thread, so that it does not delay the client. */
export async function startDelayingProxy(options: ProxyOptions): Promise<DelayingProxy> {
  const worker = new Worker(import.meta.filename, { workerData: { proxy: options } });
  const [port] = (await once(worker, "message")) as [number];
  return { endpoint: `http://${HOST}:${port}`, stop: () => worker.terminate() };
}

function serve({ port, delayMs }: ProxyOptions): void {
  const agent = new Agent({ keepAlive: true });
  const server = createServer({ keepAliveTimeout: 20_000 }, (incoming, outgoing) => {
    setTimeout(() => {
      // The Host header stays as it is, because the request's signature covers it.
      const { method, url: path, headers } = incoming;
      const forwarded = request({ host: HOST, port, method, path, headers, agent }, (response) => {
        outgoing.writeHead(response.statusCode!, response.headers);
        response.on("error", () => outgoing.destroy()).pipe(outgoing);
      });
      incoming.on("error", () => forwarded.destroy()).pipe(forwarded.on("error", () => outgoing.destroy()));
    }, delayMs);
  });
  server.listen(0, HOST, () => parentPort!.postMessage((server.address() as AddressInfo).port));
}

const started = workerData as { proxy?: ProxyOptions } | null;
if (started?.proxy !== undefined) serve(started.proxy);
