import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import path from "node:path";
import { startSeaweedFs } from "../../harness/object-store/seaweedfs.ts";
import { ownAddress } from "./scenario-container.ts";

export interface BridgedStore {
  /** For pods. */
  readonly endpoint: string;
  /** Also deletes the objects. */
  stop(): Promise<void>;
}

/** A store listens on loopback, which pods cannot reach. Only its endpoint's port is forwarded from kind's network. */
export async function startBridgedStore(
  start: (directory: string) => Promise<BridgedStore> = startSeaweedFs,
): Promise<BridgedStore> {
  const directory = mkdtempSync(path.join(tmpdir(), "tidemark-store-"));
  const server = await start(directory);
  const { hostname, port } = new URL(server.endpoint);
  const sockets = new Set<Socket>();
  const forward = (from: Socket, to: Socket): void => {
    sockets.add(from);
    from.on("error", () => to.destroy()).on("close", () => sockets.delete(from));
    from.pipe(to);
  };
  const forwarder = createServer({ noDelay: true }, (pod) => {
    const store = connect({ host: hostname, port: Number(port), noDelay: true });
    forward(pod, store);
    forward(store, pod);
  });
  await once(forwarder.listen(0, ownAddress()), "listening");
  return {
    endpoint: `http://${ownAddress()}:${(forwarder.address() as AddressInfo).port}`,
    async stop(): Promise<void> {
      forwarder.close();
      for (const socket of sockets) socket.destroy();
      await server.stop();
      rmSync(directory, { recursive: true, force: true });
    },
  };
}
