import { totalmem } from "node:os";
import v8 from "node:v8";
import type { KubeConfig } from "@kubernetes/client-node";
import { httpNetwork } from "#adapters/http-network.ts";
import { trimAllocator } from "#adapters/idle-collection.ts";
import { nodeClock as clock } from "#adapters/node-clock.ts";
import { nodeRandom as random } from "#adapters/node-random.ts";
import type { Logger } from "#base/logging.ts";
import { ApiClient } from "../adapters/kubernetes/api-client.ts";
import { credentialsOf } from "../adapters/kubernetes/kube-config.ts";
import { conserveMemory } from "../adapters/v8-settings.ts";
import type { ClusterCredentials } from "../cluster-credentials.ts";
import type { OperatorOptions } from "../options.ts";
import type { Election } from "../ports/election.ts";
import { ControllerHost, type HostPorts } from "./controller-host.ts";
import type { Heap } from "./controller-run.ts";
import { MemoryWatch } from "./memory-watch.ts";
import { MainThreadController } from "./main-thread-controller.ts";
import type { SilentBrokers } from "./silent-brokers.ts";
import { storePorts } from "./store-ports.ts";
import { THREAD_PROGRAM, ThreadRun } from "./thread-run.ts";

/** Some 50 MiB of the resident memory are pages of Node's program. The kernel drops most of them before it kills. */
const DROPPABLE_BYTES = 24 * 2 ** 20;
/** Of all small clusters together. The Lease tells sooner of another operator, and every commit is fenced anyway. */
const CLAIM_LOOKS_A_SECOND = 10;

interface Parts {
  readonly logger: Logger;
  readonly config: KubeConfig;
  readonly credentials: ClusterCredentials;
  readonly election: Election;
  readonly silentBrokers: SilentBrokers;
}

/** Puts together what hosts controllers in a real process. */
export function startHosting(
  { podIp, httpPort, memoryLimitBytes }: OperatorOptions,
  { logger, config, credentials, election, silentBrokers }: Parts,
): { host: ControllerHost; memory: MemoryWatch } {
  // Each store bounds its own requests. Under one limit for all, writes that hang would hold up other clusters.
  const client = new ApiClient(config, { connectionsMax: Number.POSITIVE_INFINITY });
  const memory: MemoryWatch = new MemoryWatch({
    clock,
    logger,
    limitBytes: memoryLimitBytes ?? Math.min(totalmem(), process.constrainedMemory() || totalmem()),
    residentBytes: () => process.memoryUsage.rss() - DROPPABLE_BYTES,
    mainHeap,
    conserveMemory,
    trimAllocator,
    controllers: () => host.clusters,
  });
  const ports: HostPorts = {
    clock,
    random,
    logger,
    silentBrokers: () => silentBrokers.list(),
    networkOf: (cluster, { tokens, allowsPlaintext }) =>
      httpNetwork(tokens, { tls: { certificates: credentials.of(cluster), allowsPlaintext } }),
    runIn(thread, own, setup) {
      if (thread === "own") {
        const heapLimitBytes = memory.roomForThread();
        const threadPorts = { ...own, clock, credentials: () => credentialsOf(config) };
        return new ThreadRun(threadPorts, { ...setup, program: THREAD_PROGRAM, heapLimitBytes });
      }
      const stores = storePorts({ client, logger: own.logger }, setup.cluster);
      const claimCheckMs = (): number => (1000 * host.clusters.length) / CLAIM_LOOKS_A_SECOND;
      return new MainThreadController({ ...own, ...stores, clock, random, claimCheckMs }, setup);
    },
  };
  const host = new ControllerHost(ports, {
    address: { host: podIp, port: httpPort },
    holder: () => election.holder,
    isMemoryShort: () => memory.isShort,
    onStalled: () => election.yieldLease(),
  });
  memory.start();
  return { host, memory };
}

function mainHeap(): Heap {
  const { used_heap_size: usedBytes, heap_size_limit: limitBytes } = v8.getHeapStatistics();
  return { usedBytes, limitBytes };
}
