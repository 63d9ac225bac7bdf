import { isLogLevel, type LogLevel } from "#adapters/winston-logger.ts";
import { TidemarkError } from "#base/errors.ts";
import { DEFAULT_LEASE_TIMING, type LeaseTiming } from "./adapters/kubernetes/lease-state.ts";
import { isSecurityLevel, type SecurityLevel, securityLevels } from "./resources/cluster-security.ts";

/** Brokers' manifests, probes and the chart name this port. Only operators that share a machine need another. */
const HTTP_PORT = 8080;
/** The JVM and CoreDNS cache an address for 30 s, and a new pod's DNS record takes a few seconds to appear. */
const CLIENT_DNS_CACHE_MS = 35_000;
const SECONDS_MAX = 600;

/** What an operator process is told by its pod. */
export interface OperatorOptions {
  readonly podName: string;
  readonly podNamespace: string;
  readonly podUid: string;
  /** Where brokers reach it. */
  readonly podIp: string;
  readonly httpPort: number;
  /** Empty: all of them. */
  readonly watchNamespaces: readonly string[];
  /** Its own image, which consoles run too. */
  readonly image: string;
  /** For Clusters that name none. */
  readonly brokerImage: string;
  /** Who brokers run as where their Cluster does not say. */
  readonly brokerUser: "fixed" | "platform";
  /** `spec.security` of new Clusters that do not say it. */
  readonly clusterSecurity: SecurityLevel;
  readonly logLevel: LogLevel;
  readonly leaseTiming: LeaseTiming;
  /** How long clients may resolve the name of a recreated pod to its old IP address. */
  readonly clientDnsCacheMs: number;
  /** Of the container; null: the system is asked. */
  readonly memoryLimitBytes: number | null;
}

/** @throws TidemarkError BAD_INPUT naming the variable and what it must be. */
export function operatorOptions(env: NodeJS.ProcessEnv): OperatorOptions {
  const need = (name: string): string => {
    const value = env[name] ?? "";
    if (value === "") throw new TidemarkError("BAD_INPUT", `${name} must be set; the chart sets it from the pod`);
    return value;
  };
  const logLevel = env["LOG_LEVEL"] ?? "info";
  if (!isLogLevel(logLevel)) throw new TidemarkError("BAD_INPUT", "LOG_LEVEL must be debug, info, warn or error");
  const brokerUser = env["BROKER_USER"] ?? "fixed";
  if (brokerUser !== "fixed" && brokerUser !== "platform") {
    throw new TidemarkError("BAD_INPUT", "BROKER_USER must be fixed or platform");
  }
  const clusterSecurity = env["CLUSTER_SECURITY"] ?? "Secure";
  if (!isSecurityLevel(clusterSecurity)) {
    throw new TidemarkError("BAD_INPUT", `CLUSTER_SECURITY must be ${securityLevels.join(" or ")}`);
  }
  const httpPort = Number(env["TIDEMARK_LISTEN_ON"] ?? HTTP_PORT);
  if (!Number.isInteger(httpPort) || httpPort < 1 || httpPort > 65_535) {
    throw new TidemarkError("BAD_INPUT", "TIDEMARK_LISTEN_ON must be a port from 1 to 65535");
  }
  const limit = env["MEMORY_LIMIT_BYTES"];
  if (limit !== undefined && !/^[1-9]\d*$/.test(limit)) {
    throw new TidemarkError(
      "BAD_INPUT",
      "MEMORY_LIMIT_BYTES must be a number of bytes; the chart sets it from the pod",
    );
  }
  return {
    memoryLimitBytes: limit === undefined ? null : Number(limit),
    httpPort,
    podName: need("POD_NAME"),
    podNamespace: need("POD_NAMESPACE"),
    podUid: need("POD_UID"),
    podIp: need("POD_IP"),
    watchNamespaces: (env["WATCH_NAMESPACES"] ?? "")
      .split(",")
      .flatMap((name) => (name.trim() === "" ? [] : [name.trim()])),
    image: need("OPERATOR_IMAGE"),
    brokerImage: need("BROKER_IMAGE"),
    brokerUser,
    clusterSecurity,
    logLevel,
    leaseTiming: leaseTimingOf(env),
    clientDnsCacheMs: millisecondsIn(env, "CLIENT_DNS_CACHE_SECONDS", { defaultMs: CLIENT_DNS_CACHE_MS, least: 0 }),
  };
}

/** Reads a variable that is given in seconds. */
function millisecondsIn(env: NodeJS.ProcessEnv, name: string, rule: { defaultMs: number; least: number }): number {
  const seconds = Number(env[name] ?? rule.defaultMs / 1000);
  if (Number.isInteger(seconds) && seconds >= rule.least && seconds <= SECONDS_MAX) return seconds * 1000;
  throw new TidemarkError("BAD_INPUT", `${name} must be an integer from ${rule.least} to ${SECONDS_MAX}`);
}

function leaseTimingOf(env: NodeJS.ProcessEnv): LeaseTiming {
  const read = (name: string, defaultMs: number): number => millisecondsIn(env, name, { defaultMs, least: 5 });
  const durationMs = read("LEASE_DURATION_SECONDS", DEFAULT_LEASE_TIMING.durationMs);
  const failoverMs = read("LEASE_FAILOVER_SECONDS", DEFAULT_LEASE_TIMING.failoverMs);
  if (failoverMs <= durationMs) return { durationMs, failoverMs };
  throw new TidemarkError("BAD_INPUT", "LEASE_FAILOVER_SECONDS must not exceed LEASE_DURATION_SECONDS");
}
