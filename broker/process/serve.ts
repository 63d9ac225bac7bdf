import { getHeapStatistics } from "node:v8";
import type { IncomingMessage, RequestListener, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { type ApiListener, listenApi } from "#adapters/api-listener.ts";
import { v8CpuProfiler } from "#adapters/cpu-profiler.ts";
import { hostIdentity } from "#adapters/host-identity.ts";
import { type HttpServer, httpNetwork, serveHttp } from "#adapters/http-network.ts";
import { collectWhenIdle, processWith } from "#adapters/idle-collection.ts";
import { nodeClock } from "#adapters/node-clock.ts";
import { type OwnedFolder, openFolder } from "#adapters/node-disk.ts";
import { openObjectStore } from "#adapters/object-store/open-store.ts";
import { ProcessFiles } from "#adapters/process-files.ts";
import { collectUnderPressure } from "#adapters/pressure-collection.ts";
import { nodeRandom } from "#adapters/node-random.ts";
import { VERSION } from "#adapters/version.ts";
import { type Die, dieAs, EXIT, reasonOf } from "#adapters/process-end.ts";
import { tokenGuard } from "#adapters/request-guard.ts";
import { isExt4, SpaceReservations } from "#adapters/space-reservations.ts";
import { loadSystemCalls } from "#adapters/system-calls.ts";
import { listenTcp, type TcpListener } from "#adapters/tcp-listener.ts";
import { addCertificateMetrics } from "#adapters/tls/certificate-metrics.ts";
import type { Certificates } from "#adapters/tls/credentials.ts";
import {
  type ClientCertificates,
  clientCertificateOf,
  type HandshakeOptions,
  type OnMissing,
} from "#adapters/tls/handshakes.ts";
import { ProcessTls } from "#adapters/tls/process-tls.ts";
import { ThreadCompactor } from "#adapters/thread-compactor.ts";
import { ThreadSchemaWorker } from "#adapters/thread-schema-worker.ts";
import { assert } from "#base/assert.ts";
import { LimitedLogger } from "#base/limited-logger.ts";
import type { Logger } from "#base/logging.ts";
import { effectiveBrokerConfig, NO_BROKER_CONFIG } from "#contract/config-values.ts";
import { Broker } from "../broker.ts";
import type { BrokerPorts, ClientSecurity } from "../broker-setup.ts";
import { readKeys } from "#adapters/jwks-fetch.ts";
import { type ListenerLogins, authenticatesAllClients, hasGroupsClaim } from "../security/authentication.ts";
import { namesBy } from "../security/certificate-names.ts";
import { httpCertificateRules } from "../security/http-logins.ts";
import { clientSettingsFor, HTTP_LISTENER, MissingSecurityLog } from "../security/missing-security.ts";
import { hostOf } from "../server/connection-identity.ts";
import { METADATA_FILES } from "../control/metadata-file.ts";
import type { HttpApi } from "../http/api/http-api.ts";
import type { Address, ExchangeServer } from "#ports/network.ts";
import type { Tokens } from "#ports/tokens.ts";
import { eventLoopBusyMs, eventLoopCpuMs, eventLoopDemand } from "#adapters/event-loop.ts";
import { slabPoolFor } from "../quotas/request-memory.ts";
import type { CommonOptions } from "./options.ts";
import { stopServing } from "./stop-serving.ts";

/** How long a shutdown waits for HTTP API requests in flight. */
const API_GRACE_MS = 5000;

const COMPACTION_THREAD = new URL("../compaction-thread.ts", import.meta.url);
const SCHEMA_THREAD = new URL("../schema-thread.ts", import.meta.url);

export const die: Die = dieAs("broker");

export interface Listener {
  readonly name: string;
  /** The bind address. Port 0 selects a free port. */
  readonly at: Address;
  readonly advertisedHost: string;
  /** If null, the bound port is advertised. */
  readonly advertisedPort: number | null;
  /** Undefined: clients connect without TLS. */
  readonly certificates?: Certificates | undefined;
  /** How the listener authenticates clients; null if it does not. */
  readonly logins: ListenerLogins | null;
}

export interface ServeOptions extends CommonOptions {
  readonly dataFolder: string;
  readonly listeners: readonly Listener[];
  /** The bind address and the advertised host of the internal HTTP server, which brokers and the controller call. */
  readonly http: { readonly at: Address; readonly host: string };
  /** The bind address of the HTTP API; null if the API is disabled. With `certificates`, it accepts only HTTPS. */
  readonly api:
    | (Address & { readonly certificates?: Certificates | undefined; readonly mustLogIn?: boolean | undefined })
    | null;
  readonly rack: string | null;
  /** Set if the data directory is a copy of another one; see `BrokerOptions.copy`. Default: "". */
  readonly copy?: string;
}

export interface ServePorts {
  readonly logger: Logger;
  readonly tokens: Tokens;
  /** For inter-broker and controller connections; null if they do not use TLS. */
  readonly certificates: Certificates | null;
}

/** The dependencies of the broker's background work: compaction, schemas, garbage collection, tiering and restore. */
const backgroundPorts = async (
  options: ServeOptions,
  tokens: Tokens,
): Promise<
  Pick<
    BrokerPorts,
    | "newCompactor"
    | "schemaWorker"
    | "relieveMemory"
    | "eventLoopBusyMs"
    | "eventLoopCpuMs"
    | "eventLoopDemand"
    | "cpuProfiler"
    | "objectStore"
    | "restore"
  >
> => ({
  ...(options.objectStore === null ? {} : { objectStore: await openObjectStore(options.objectStore) }),
  ...(options.restore === null
    ? {}
    : { restore: { store: await openObjectStore(options.restore.source), target: options.restore.target } }),
  newCompactor: () => new ThreadCompactor(COMPACTION_THREAD, options.dataFolder),
  schemaWorker: new ThreadSchemaWorker(SCHEMA_THREAD),
  relieveMemory: collectUnderPressure(),
  eventLoopBusyMs,
  eventLoopCpuMs,
  eventLoopDemand,
  cpuProfiler: v8CpuProfiler(tokens),
});

function openDataDirectory({ dataFolder, config }: ServeOptions, { onShortage }: ProcessFiles): Promise<OwnedFolder> {
  const { logSendfileEnable } = effectiveBrokerConfig({ ...NO_BROKER_CONFIG, static: config });
  const systemCalls = logSendfileEnable ? loadSystemCalls() : null;
  const reservations = systemCalls !== null && isExt4(dataFolder) ? new SpaceReservations(nodeClock) : null;
  return openFolder(dataFolder, { secretFiles: METADATA_FILES, onShortage, systemCalls, reservations });
}

/** Runs a broker on the real clock, disk and network until a signal stops it. Resolves once it serves clients. */
export async function serve(options: ServeOptions, { logger, tokens, certificates }: ServePorts) {
  const logAboutPeers = new LimitedLogger({ clock: nodeClock, logger });
  const files = new ProcessFiles(logAboutPeers);
  const tls = new ProcessTls(certificates, {
    logger: logAboutPeers,
    allowsPlaintext: () => broker?.allowsPlaintext ?? true,
  });
  const folder = await openDataDirectory(options, files);
  // The sockets are bound first, so that the broker registers its actual port numbers. Client connections are closed
  // until the broker has registered.
  let broker: Broker | null = null;
  let api: HttpApi | null = null;
  const missing = new MissingSecurityLog({ clock: nodeClock, logger: logAboutPeers });
  const kafka = await listenAll(options.listeners, { broker: () => broker, admit: files.admit, tls, missing });
  const apiListener = await listenForApi(options, { api: () => api, admit: files.admit, tls, missing });
  const { dataFolder } = options;
  const slabs = slabPoolFor(getHeapStatistics().heap_size_limit);
  const http = await listenForProcesses(options.http.at, { broker: () => broker, logger, tokens, tls, dataFolder });
  const started = new Broker(
    {
      clock: nodeClock,
      random: nodeRandom,
      disk: folder.disk,
      fileRoom: files,
      slabs,
      network: httpNetwork(tokens, tls),
      logger,
      ...(await backgroundPorts(options, tokens)),
      readKeys,
    },
    {
      ...options,
      endpoints: options.listeners.map(({ name, advertisedHost, advertisedPort }, index) => ({
        listener: name,
        host: advertisedHost,
        port: advertisedPort ?? kafka[index]?.address.port ?? 0,
      })),
      http: { host: options.http.host, port: http.address.port, ...(certificates === null ? {} : { tls: true }) },
      host: await hostIdentity(options.dataFolder, options.copy),
      security: securityOf(options),
      heapLimitBytes: getHeapStatistics().heap_size_limit,
      release: VERSION,
    },
    {
      onFailure: (error) => {
        logger.error("storage failed; exiting", { error: reasonOf(error) });
        die(EXIT.failed, reasonOf(error));
      },
      onRegistrationRejected: (refused) => die(EXIT.banned, refused.reason),
    },
  );
  broker = started;
  addCertificateMetrics(started.metrics, certificatesOf(options, certificates), () => nodeClock.now());
  stopOnSignals(started, { kafka, http, stopApi: () => closeApi(api, apiListener), logger });
  collectWhenIdle(nodeClock, processWith(slabs));
  await started.start();
  if (apiListener !== null) api = await apiOf(started, options, logger);
  await started.registered();
  await api?.prepare();
  logger.info("serving", {
    kafka: kafka.map(({ address }) => address.port),
    http: http.address.port,
    openFilesMax: files.limit,
    ...(apiListener === null ? {} : { api: apiListener.address.port }),
  });
}

/** The authentication settings of each listener, and the authorization settings. */
const securityOf = ({ listeners, authorization }: ServeOptions): ClientSecurity => ({
  logins: new Map(
    listeners.flatMap(({ name, logins, certificates }) =>
      logins === null ? [] : [[name, { ...logins, hasTls: certificates !== undefined }]],
    ),
  ),
  authorization,
});

/** Every certificate that the broker presents, with its use: a listener's name, "http" or "processes". */
const certificatesOf = ({ listeners, api }: ServeOptions, own: Certificates | null): [string, Certificates][] =>
  [["processes", own] as const, ...listeners.map((one) => [one.name, one.certificates] as const)]
    .concat([["http", api?.certificates]])
    .flatMap(([use, certificates]) => (certificates ? [[use, certificates]] : []));

function listenForProcesses(
  at: Address,
  {
    broker,
    logger,
    tokens,
    tls,
    dataFolder,
  }: Omit<ServePorts, "certificates"> & { broker: () => Broker | null; tls: ProcessTls; dataFolder: string },
): Promise<HttpServer> {
  const exchanges: ExchangeServer = {
    get incarnation() {
      return broker()?.incarnation ?? "";
    },
    onExchange(path, accept, refuse) {
      const serving = broker();
      if (serving === null) refuse(503, "starting");
      else serving.exchangeServer.onExchange(path, accept, refuse);
    },
    onPost: async (path, body) => broker()?.exchangeServer.onPost(path, body) ?? { status: 503, body: {} },
  };
  const guard = tokenGuard({ logger, nowMs: () => nodeClock.monotonic() }, () => tokens, tls.mayPass);
  return serveHttp({
    ...at,
    exchanges,
    guard,
    startTls: tls.startTls,
    fallback: lazyPages(broker, dataFolder, logger),
  });
}

/** Creates the HTTP API. Its modules are loaded only if it is enabled. */
async function apiOf(broker: Broker, { listeners, api }: ServeOptions, logger: Logger): Promise<HttpApi> {
  const { HttpApi } = await import("../http/api/http-api.ts");
  const { gateway } = broker;
  assert(gateway !== null, "a started broker has the dependencies of its HTTP API");
  const { authentication } = gateway;
  const mustLogIn = api?.mustLogIn === true || listeners.every(({ logins }) => authenticatesAllClients(logins));
  if (api?.certificates === undefined && apiHandshakeOf({ listeners }).clientCertificates === "required") {
    logger.warn("the HTTP API rejects every client: client certificates are required, but http.tls is not set");
  }
  const leader = gateway.broker.registry;
  const registry =
    leader &&
    (await import("../http/api/registry/registry-api.ts")).registryApi(leader, gateway.broker, {
      metrics: broker.metrics,
      version: VERSION,
    });
  return new HttpApi({
    ...gateway,
    registry,
    callers: { authentication, access: gateway.broker.access, mustLogIn, certificateOf: clientCertificateOf },
    metrics: broker.metrics,
    logger,
    clock: nodeClock,
    random: nodeRandom,
    isServing: () => broker.isServing,
    onBug: (error) => broker.onBug(error),
  });
}

function answerApi(api: HttpApi | null, request: IncomingMessage, response: ServerResponse): void {
  if (api !== null) return api.handle(request, response);
  response.writeHead(503, { "content-type": "application/json", "retry-after": "1" });
  response.end(JSON.stringify({ error_code: 50003, message: "this broker is starting; try another broker" }));
}

async function closeApi(api: HttpApi | null, listener: ApiListener | null): Promise<void> {
  api?.stop();
  await listener?.close(API_GRACE_MS);
}

const modeOf = ({ isRequired }: { readonly isRequired: boolean }): ClientCertificates =>
  isRequired ? "required" : "requested";

type ClientHandshake = Pick<HandshakeOptions, "clientCertificates" | "namesUser">;

function handshakeOf(logins: ListenerLogins | null): ClientHandshake {
  if (logins?.certificates === undefined) return {};
  const clientCertificates = modeOf(logins.certificates);
  if (logins.mechanisms.length > 0) return { clientCertificates };
  const nameOf = namesBy(logins.certificates);
  return { clientCertificates, namesUser: (subject) => nameOf(subject) !== null };
}

function apiHandshakeOf({ listeners }: Pick<ServeOptions, "listeners">): ClientHandshake {
  const rules = httpCertificateRules(listeners.map(({ logins }) => logins));
  return rules === null ? {} : { clientCertificates: modeOf(rules) };
}

/** What the ports for clients share. */
interface ClientPorts {
  readonly admit: (socket: Socket) => boolean;
  readonly tls: ProcessTls;
  readonly missing: MissingSecurityLog;
}

const reporterFor =
  (log: MissingSecurityLog, port: { listener: string; needs: string }): OnMissing =>
  (missing, remote) =>
    log.report(missing, { ...port, host: hostOf(remote) });

async function listenForApi(
  { api: at, listeners }: ServeOptions,
  { api, admit, tls, missing }: ClientPorts & { api: () => HttpApi | null },
): Promise<ApiListener | null> {
  if (at === null) return null;
  const handshake = apiHandshakeOf({ listeners });
  const needs = `an https:// URL${handshake.clientCertificates === "required" ? "; a client certificate" : ""}`;
  const onMissing = reporterFor(missing, { listener: HTTP_LISTENER, needs });
  return await listenApi(at, (...call) => answerApi(api(), ...call), {
    admit,
    startTls: tls.startClientTls(at.certificates, { ...handshake, onMissing }),
    onPlaintext: (remote) => onMissing("tls", remote),
    hasLargeTokens: listeners.some(({ logins }) => hasGroupsClaim(logins)),
  });
}

function listenAll(
  listeners: readonly Listener[],
  { broker, admit, tls, missing }: ClientPorts & { broker: () => Broker | null },
): Promise<TcpListener[]> {
  return Promise.all(
    listeners.map(({ at, name, certificates, logins }) => {
      const onMissing = reporterFor(missing, { listener: name, needs: clientSettingsFor({ ...logins, hasTls: true }) });
      return listenTcp(
        at,
        (stream, subject) => {
          const serving = broker();
          if (serving === null) stream.destroy();
          else serving.acceptClient(stream, name, subject);
        },
        { admit, startTls: tls.startClientTls(certificates, { ...handshakeOf(logins), onMissing }) },
      );
    }),
  );
}

/** The health, metrics and status endpoints. Express is loaded at the first request, to keep startup fast. */
function lazyPages(broker: () => Broker | null, dataFolder: string, logger: Logger): RequestListener {
  let pages: Promise<RequestListener> | null = null;
  return (request, response) => {
    pages ??= Promise.all([import("../http/pages.ts"), import("#adapters/process-metrics.ts")]).then(
      ([{ pagesOf }, { processMetrics }]) => pagesOf(broker, processMetrics(dataFolder), logger),
    );
    pages.then(
      (answer) => answer(request, response),
      (error: unknown) => {
        response.writeHead(500);
        response.end(reasonOf(error));
      },
    );
  };
}

/** SIGTERM and SIGINT (ctrl-C) start a clean shutdown. After a second signal, the process exits immediately. */
function stopOnSignals(
  broker: Broker,
  {
    kafka,
    http,
    stopApi,
    logger,
  }: { kafka: readonly TcpListener[]; http: HttpServer; stopApi: () => Promise<void>; logger: Logger },
): void {
  let isStopping = false;
  const stop = (signal: string): void => {
    if (isStopping) die(EXIT.failed, `received ${signal} again; exiting without a clean shutdown`);
    isStopping = true;
    logger.info("stopping", { signal });
    void stopApi()
      .then(() => stopServing(broker, kafka, nodeClock))
      .then(() => http.close())
      .then(
        () => process.exit(EXIT.cleanStop),
        (error: unknown) => die(EXIT.failed, reasonOf(error)),
      );
  };
  process.on("SIGTERM", () => stop("SIGTERM"));
  process.on("SIGINT", () => stop("SIGINT"));
}
