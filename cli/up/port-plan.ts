import { anyPort, firstFreePort, isPortFree } from "#adapters/free-port.ts";
import { TidemarkError } from "#base/errors.ts";
import type { Address } from "#ports/network.ts";
import type { LocalPorts } from "../local/cluster-file.ts";
import { LOCAL_HOST } from "./listener-plan.ts";

export const KAFKA_PORT_DEFAULT = 9092;
/** HTTP ports are looked for this far above the first Kafka port. */
const HTTP_DISTANCE = 1000;

interface PortRequest {
  readonly brokers: number;
  /** First Kafka port; 0 = any free ones; null = as before, else the default. */
  readonly first: number | null;
  /** First port of the HTTP API for applications; 0 = any free ones; null = it is not served. */
  readonly api: number | null;
  readonly before: LocalPorts | null;
  /** Ports that processes about to be adopted have already: they need not be free. */
  readonly held: ReadonlySet<number>;
  /** The ports of the configured listeners. Beside them, the loopback listener is internal and gets any free port. */
  readonly listenerPorts?: readonly number[];
  readonly consolePort?: number | null;
}

/** The ports of these running processes; −1 is the controller. */
export function heldPorts(ports: LocalPorts | null, ids: ReadonlySet<number>): Set<number> {
  if (ports === null) return new Set();
  const { controller, kafka, http, api } = ports;
  return new Set([...ids].flatMap((id) => (id < 0 ? controller : [kafka[id] ?? 0, http[id] ?? 0, api?.[id] ?? 0])));
}

/** The ports of the controller and of the first `count` brokers. */
export const firstPorts = ({ controller, kafka, http, api }: LocalPorts, count: number): LocalPorts => ({
  kafka: kafka.slice(0, count),
  http: http.slice(0, count),
  api: api.slice(0, count),
  controller,
});

export const brokerAddresses = ({ kafka, http }: LocalPorts): { id: number; kafka: Address; http: Address }[] =>
  kafka.map((port, id) => ({ id, kafka: { host: LOCAL_HOST, port }, http: { host: LOCAL_HOST, port: http[id] ?? 0 } }));

/**
 * Chooses the ports of one cluster. The requested Kafka and HTTP ports must be free, because clients rely on them.
 * The processes' own stay what they were as long as nobody else took them.
 * @throws TidemarkError PORT_IN_USE, BAD_INPUT.
 */
export async function planPorts(request: PortRequest): Promise<LocalPorts> {
  const { before, held, brokers, listenerPorts = [], consolePort = null } = request;
  const taken = new Set<number>(listenerPorts);
  const take = (port: number): number => {
    taken.add(port);
    return port;
  };
  const isOurs = async (port: number): Promise<boolean> => held.has(port) || (await isPortFree(LOCAL_HOST, port));
  const kafka: number[] = [];
  for (let id = 0; listenerPorts.length === 0 && id < brokers; id++) {
    kafka.push(take(await kafkaPort(request, { id, kafka, isOurs })));
  }
  const api: number[] = [];
  for (let id = 0; request.api !== null && id < brokers; id++) {
    api.push(take(await apiPort(request.api, { id, old: before?.api?.[id], taken, isOurs })));
  }
  if (consolePort !== null && taken.has(consolePort)) {
    throw new TidemarkError("BAD_INPUT", `a broker uses the console's port ${consolePort}; use another --console-port`);
  }
  if (consolePort !== null && !held.has(consolePort)) take(consolePort);
  const near = (kafka[0] ?? listenerPorts[0] ?? KAFKA_PORT_DEFAULT) + HTTP_DISTANCE;
  const keepOrFind = async (old: number | undefined): Promise<number> => {
    if (old !== undefined && !taken.has(old) && (await isOurs(old))) return take(old);
    return take(await firstFreePort(LOCAL_HOST, Math.min(near, 60_000), taken));
  };
  for (let id = kafka.length; id < brokers; id++) kafka.push(await keepOrFind(before?.kafka[id] || undefined));
  const http: number[] = [];
  for (let id = 0; id < brokers; id++) http.push(await keepOrFind(before?.http[id]));
  return { kafka, http, api, controller: await keepOrFind(before?.controller || undefined) };
}

async function apiPort(
  first: number,
  at: {
    id: number;
    old: number | undefined;
    taken: ReadonlySet<number>;
    isOurs: (port: number) => Promise<boolean>;
  },
): Promise<number> {
  const { id, old, taken, isOurs } = at;
  if (first === 0) {
    const isKept = old !== undefined && !taken.has(old) && (await isOurs(old));
    return isKept ? old : firstFreePort(LOCAL_HOST, anyPort(), taken);
  }
  const port = first + id;
  if (port > 65_535) {
    throw new TidemarkError("BAD_INPUT", `HTTP port ${port} of broker ${id} exceeds 65535; use a lower --http-port`);
  }
  if (!taken.has(port) && (await isOurs(port))) return port;
  throw new TidemarkError(
    "PORT_IN_USE",
    `HTTP port ${LOCAL_HOST}:${port} of broker ${id} is in use; stop its process or use another --http-port`,
  );
}

async function kafkaPort(
  { first, before }: PortRequest,
  { id, kafka, isOurs }: { id: number; kafka: readonly number[]; isOurs: (port: number) => Promise<boolean> },
): Promise<number> {
  // 0: the identity was rebuilt, and the port is unknown.
  const old = before?.kafka[id] || undefined;
  const isAny = first === 0;
  if (isAny && old !== undefined && !kafka.includes(old) && (await isOurs(old))) return old;
  if (isAny) return firstFreePort(LOCAL_HOST, (kafka.at(-1) ?? anyPort()) + 1, new Set(kafka));
  const start = first ?? (before?.kafka[0] || KAFKA_PORT_DEFAULT);
  const port = first === null && old !== undefined ? old : start + id;
  if (port > 65_535)
    throw new TidemarkError("BAD_INPUT", `Kafka port ${port} of broker ${id} exceeds 65535; use a lower --port`);
  if (await isOurs(port)) return port;
  throw new TidemarkError(
    "PORT_IN_USE",
    `Kafka port ${LOCAL_HOST}:${port} of broker ${id} is in use; stop its process or use another --port`,
  );
}
