import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { nodeClock } from "#adapters/node-clock.ts";
import { nodeRandom } from "#adapters/node-random.ts";
import { silent } from "#base/logging.ts";
import { MemoryMetadata, MemoryStore } from "../../controller/testing/memory-store.ts";
import type { ControllerHost } from "../../operator/hosting/controller-host.ts";
import { hostInOneThread, QUIET_NETWORK, storesWith } from "../../operator/hosting/testing/host.ts";
import { OperatorPages } from "../../operator/pages.ts";

const CLUSTER = { namespace: "shop", name: "log" };
const PAGES = ["/healthz", "/readyz", "/metrics", "/clusters/shop/log/v1/status"];

/** An operator's controllers with their state in memory, and without brokers. */
function hostInMemory(): ControllerHost {
  const metadata = new MemoryMetadata();
  const host = hostInOneThread({
    clock: nodeClock,
    random: nodeRandom,
    logger: silent,
    networkOf: () => QUIET_NETWORK,
    storesFor: () => storesWith(() => new MemoryStore({ clock: nodeClock }, { metadata })),
  });
  host.activate();
  host.ensure(CLUSTER, { clusterId: "c", config: {}, tokens: [], metadataOwner: null });
  return host;
}

/** The operator's pages that are there, with what they answer. */
export async function operatorAnswers(): Promise<Record<string, string>> {
  const host = hostInMemory();
  const election = { holder: null };
  const readiness = () => ({ isReady: true, unreadable: [] });
  const pages = new OperatorPages({ host, election, metrics: { pieces: async () => [] }, readiness });
  const server = createServer((request, response) => pages.answer(request, response));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const facts: Record<string, string> = {};
  for (const page of PAGES) {
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}${page}`;
    const { status } = await fetch(url, { headers: { connection: "close" } });
    if (status !== 404) facts[`GET ${page} of the operator`] = String(status);
  }
  await host.deactivate();
  await new Promise((resolve) => server.close(resolve));
  return facts;
}
