import type { KubeConfig } from "@kubernetes/client-node";
import { processMetrics } from "#adapters/process-metrics.ts";
import { type HttpServer, serveHttp } from "#adapters/http-network.ts";
import { nodeClock } from "#adapters/node-clock.ts";
import { nodeRandom } from "#adapters/node-random.ts";
import { type Die, dieAs, EXIT, exitOnUncaughtErrors, reasonOf, stopOnSignals } from "#adapters/process-end.ts";
import { type RequestGuard, tokenGuard } from "#adapters/request-guard.ts";
import { Handshakes } from "#adapters/tls/handshakes.ts";
import { winstonLogger } from "#adapters/winston-logger.ts";
import { sleep, within } from "#base/clock.ts";
import { LimitedLogger } from "#base/limited-logger.ts";
import type { Logger } from "#base/logging.ts";
import { ApiClient } from "./adapters/kubernetes/api-client.ts";
import { ApiLease } from "./adapters/kubernetes/api-lease.ts";
import { isListening } from "./adapters/kubernetes/holder-probe.ts";
import { loadKubeConfig } from "./adapters/kubernetes/kube-config.ts";
import { LeaseElection } from "./adapters/kubernetes/lease-election.ts";
import { ClusterCredentials } from "./cluster-credentials.ts";
import { protectionStates } from "./reconcilers/cluster/security/protection-states.ts";
import { BugFence } from "./hosting/bug-fence.ts";
import { clusterInPath, type ControllerHost } from "./hosting/controller-host.ts";
import { SilentBrokers } from "./hosting/silent-brokers.ts";
import { startHosting } from "./hosting/start-hosting.ts";
import { LEASE_NAME, OperatorMetrics } from "./metrics.ts";
import { type OperatorOptions, operatorOptions } from "./options.ts";
import { OperatorPages, type Readiness } from "./pages.ts";
import type { Election, ElectionHandlers } from "./ports/election.ts";
import { CONTROLLERS, ReconcilerHost } from "./reconciler-host.ts";
import { clusterHostOf } from "./specs/certificates.ts";

/** Time limit for running reconciles at shutdown, so that a slow API request does not delay the next controller. */
const RECONCILES_MS_MAX = 250;
/** Time limit for blocking evictions at shutdown. The controllers still run meanwhile. */
const BUDGETS_MS_MAX = 2000;
/** For controllers to empty their journals, which the next would replay. The pod is killed after 15 s. */
const RETIRE_MS_MAX = 10_000;

const die: Die = dieAs("operator");

/** The operator as a process: waits for the Lease, then has every Cluster's controller and reconciles. */
export async function runOperator(env: NodeJS.ProcessEnv): Promise<void> {
  try {
    const options = operatorOptions(env);
    const logger = winstonLogger({ operator: options.podName }, options.logLevel);
    exitOnUncaughtErrors(logger, die, (error) => BugFence.claims(error));
    await serve(options, { logger, config: await loadKubeConfig(env) });
  } catch (error) {
    die(EXIT.badStart, reasonOf(error));
  }
}

async function serve(
  options: OperatorOptions,
  { logger, config }: { logger: Logger; config: KubeConfig },
): Promise<void> {
  const client = new ApiClient(config);
  const credentials: ClusterCredentials = new ClusterCredentials({ clock: nodeClock, logger }, (secret) =>
    reconciling.caches.get("Secret", secret),
  );
  const silentBrokers = new SilentBrokers({ clock: nodeClock, isListening });
  const election = electionOf(options, {
    logger,
    config,
    onElected() {
      host.activate();
      reconciling.start();
    },
    onHolderSilent: () => silentBrokers.probe(reconciling.brokerAddresses()),
    onLost() {
      Promise.all([reconciling.stop(), host.deactivate()]).catch((error: unknown) => die(EXIT.failed, reasonOf(error)));
    },
  });
  const { host, memory } = startHosting(options, { logger, config, credentials, election, silentBrokers });
  const metrics: OperatorMetrics = new OperatorMetrics(
    {
      isLeader: () => election.isCertain,
      clusters: () => host.measured(),
      resources: (kind) => reconciling.caches.resources(kind),
      protections: () => protectionStates(reconciling.caches),
      memoryShare: () => memory.share,
      watchStalenessMs: () => reconciling.caches.stalenessMs(),
      queueDepths: () => reconciling.queueDepths(),
    },
    { registry: processMetrics(), controllers: CONTROLLERS },
  );
  const reconciling = new ReconcilerHost({
    clock: nodeClock,
    logger,
    client,
    controls: host,
    election,
    options,
    meter: metrics,
  });
  const { caches } = reconciling;
  const readiness = (): Readiness => ({
    isReady: election.holder !== null && caches.isServing,
    unreadable: caches.unreadable(),
  });
  const pages = new OperatorPages({ host, election, metrics, readiness });
  const http = await serveHttp({
    host: "",
    port: options.httpPort,
    exchanges: host.exchangeServer,
    guard: guardOf(host, logger),
    startTls: new Handshakes(new LimitedLogger({ clock: nodeClock, logger })).withNames((name) => credentials.at(name)),
    fallback: (request, response) => pages.answer(request, response),
  });
  election.start();
  logger.info("operator started", { port: options.httpPort, namespaces: options.watchNamespaces });
  const parts = { logger, reconciling, host, election, http, client };
  stopOnSignals(
    (signal) => stop(signal, parts),
    (error) => die(EXIT.failed, reasonOf(error)),
  );
}

/** Stops the controllers before it releases the Lease, so that they cannot write during the next takeover. */
async function stop(
  signal: string,
  parts: {
    logger: Logger;
    reconciling: ReconcilerHost;
    host: ControllerHost;
    election: Election;
    http: HttpServer;
    client: ApiClient;
  },
): Promise<void> {
  parts.logger.info("stopping", { signal });
  await Promise.race([parts.reconciling.stop(), sleep(nodeClock, RECONCILES_MS_MAX)]);
  await within(nodeClock, BUDGETS_MS_MAX, parts.reconciling.blockEvictions());
  await within(nodeClock, RETIRE_MS_MAX, Promise.all(parts.host.clusters.map((one) => one.retire())));
  await parts.host.deactivate();
  await parts.election.stop();
  await parts.http.close();
  parts.client.close();
}

function electionOf(
  { podNamespace, podName, podUid, podIp, httpPort, leaseTiming: timing }: OperatorOptions,
  { logger, config, ...handlers }: ElectionHandlers & { logger: Logger; config: KubeConfig },
): Election {
  // With a connection of its own, a renewal never waits behind other requests.
  const lease = new ApiLease(new ApiClient(config), {
    namespace: podNamespace,
    name: LEASE_NAME,
    now: () => new Date(),
    timing,
  });
  return new LeaseElection(
    { clock: nodeClock, logger, lease, isListening },
    // `kubectl get lease` shows the identity, so it starts with the name of the pod.
    { identity: `${podName}_${podUid}_${nodeRandom.id()}`, address: `${podIp}:${httpPort}`, timing, handlers },
  );
}

/** Where nothing is that could be asked (a standby, an unknown Cluster), there is no token either, and no secret. */
function guardOf(host: ControllerHost, logger: Logger): RequestGuard {
  const guard = tokenGuard(
    { logger, nowMs: () => nodeClock.monotonic() },
    (path) => host.tokensAt(path),
    ({ path, clusterHost }) => {
      const cluster = clusterInPath(path)?.cluster;
      return (cluster !== undefined && clusterHost === clusterHostOf(cluster)) || host.allowsPlaintextAt(path);
    },
  );
  return (request) => (host.tokensAt(request.path) === null ? null : guard(request));
}
