/* Translates the environment variables of the apache/kafka image. Errors quote no value that can be a secret. */
import { isLoopback } from "#base/address-text.ts";
import { TidemarkError } from "#base/errors.ts";
import { brokerConfigKeys } from "#contract/config-keys.ts";
import { listElements } from "#contract/config-text.ts";
import { isKafkaOnlyKey, validateClusterConfig } from "#contract/config-validation.ts";
import { isIgnoredSetting } from "#contract/ignored-keys.ts";
import { parseListener } from "../up/listener-plan.ts";
import { KAFKA_PORT_DEFAULT } from "../up/port-plan.ts";
import { isKafkaDefault } from "./kafka-defaults.ts";
import { type Environment, type KafkaSetting, kafkaSettingsOf } from "./kafka-settings.ts";

export interface Translation {
  /** The variables of `tidemark up` that replace Kafka's listener variables. */
  readonly variables: Readonly<Record<string, string>>;
  readonly config: Readonly<Record<string, string>>;
  /** Names of variables and listeners, never values. */
  readonly withoutEffect: readonly string[];
}

type Settings = ReadonlyMap<string, KafkaSetting>;

const PROTOCOL_MAP = "listener.security.protocol.map";
const LISTENER_VARIABLES: ReadonlyMap<string, string> = new Map([
  ["listeners", "TIDEMARK_LISTENERS"],
  ["advertised.listeners", "TIDEMARK_ADVERTISED_LISTENERS"],
]);
const SECURITY_KEY = /(^|\.)(ssl|tls|sasl|authorizer)\.|^(super\.users$|principal\.builder\.|delegation\.token\.)/;
/** These keys secure connections that a single container does not have. */
const INTERNAL_SECURITY_KEY =
  /^(zookeeper|listener\.name\.controller)\.|^sasl\.mechanism\.(controller|inter\.broker)\./;
const TIERING_KEY = "remote.log.storage.system.enable";
/** A Cluster rejects these keys, but no client depends on them in a single container. */
const HARMLESS_KEYS: readonly RegExp[] = [
  /^(node\.id|broker\.(id|rack)|process\.roles|(metadata\.)?log\.dirs?)$/,
  /^(controller|zookeeper|confluent|(security\.)?inter\.broker)\.|\.reporters$/,
  // It applies only to an authorizer, and an authorizer is rejected.
  /^allow\.everyone\.if\.no\.acl\.found$/,
];

const SECURITY_ADVICE = "remove Kafka's security variables, and set TIDEMARK_SECURE=true for TLS, SASL and ACLs";
const LISTENER_FORMAT = "must be a list of NAME://host:port, without quotes and with ports from 1 to 65535";
const ONE_CONTAINER = "a cluster runs in one container; keep one Kafka service, remove this variable";
const MORE_BROKERS = "and set TIDEMARK_BROKERS=3 if you need three brokers";

function reject({ variable }: KafkaSetting, problem: string): never {
  throw new TidemarkError("BAD_INPUT", `${variable} ${problem}`);
}

/** Whether the setting asks only for what the container does anyway. No such setting is rejected. */
const isSatisfied = (key: string, value: string, env: Environment): boolean =>
  isKafkaDefault(key, value) ||
  isIgnoredSetting(key, value) ||
  INTERNAL_SECURITY_KEY.test(key) ||
  (key === TIERING_KEY && value.toLowerCase() === "true" && Boolean(env["TIDEMARK_STORE"]));

function rejectUnsupported(key: string, setting: KafkaSetting): void {
  const elements = listElements(setting.value.toLowerCase());
  if (/^controller\.quorum\.(voters|bootstrap\.servers)$/.test(key) && elements.length > 1) {
    reject(setting, `lists ${elements.length} controllers, but ${ONE_CONTAINER}, ${MORE_BROKERS}`);
  }
  if (key === "process.roles" && !(elements.includes("broker") && elements.includes("controller"))) {
    reject(setting, `must be broker,controller, because ${ONE_CONTAINER}, ${MORE_BROKERS}`);
  }
  if (key === TIERING_KEY) reject(setting, "must be false, or true with an object store in TIDEMARK_STORE");
  if (SECURITY_KEY.test(key) || (key === "security.inter.broker.protocol" && elements[0] !== "plaintext")) {
    reject(setting, `is not supported; ${SECURITY_ADVICE}`);
  }
}

/** The listener name of `NAME://host:port` or `NAME:PROTOCOL`. Kafka ignores its case. */
const nameOf = (entry: string): string => entry.replace(/\s*:.*/s, "").toUpperCase();

/** Kafka's default map lists all protocols, so only the entries of client listeners matter. */
function checkProtocols(map: KafkaSetting, listeners: readonly string[]): void {
  const names = listeners.length === 0 ? ["PLAINTEXT"] : listeners.map(nameOf);
  for (const entry of listElements(map.value.toUpperCase())) {
    const [, protocol] = /^[^:]+:\s*((?:SASL_)?(?:PLAINTEXT|SSL))$/.exec(entry) ?? [];
    if (protocol === undefined) reject(map, "must be a list of NAME:PROTOCOL, such as HOST:PLAINTEXT,DOCKER:PLAINTEXT");
    if (protocol !== "PLAINTEXT" && names.includes(nameOf(entry))) {
      reject(map, `supports only PLAINTEXT, but listener ${nameOf(entry)} has ${protocol}; ${SECURITY_ADVICE}`);
    }
  }
}

function translateListeners(settings: Settings, env: Environment): Omit<Translation, "config"> {
  const controllers = listElements(settings.get("controller.listener.names")?.value ?? "CONTROLLER").map(nameOf);
  const variables: Record<string, string> = {};
  const withoutEffect = new Set<string>();
  for (const [key, variable] of LISTENER_VARIABLES) {
    const setting = settings.get(key);
    if (setting === undefined) continue;
    if (env[variable]) {
      withoutEffect.add(setting.variable);
      continue;
    }
    const forClients: string[] = [];
    for (const entry of listElements(setting.value)) {
      if (controllers.includes(nameOf(entry))) withoutEffect.add(`listener ${nameOf(entry)}`);
      else if (parseListener(entry) === null) reject(setting, LISTENER_FORMAT);
      else forClients.push(entry);
    }
    if (forClients.length === 0) reject(setting, "has no listener for clients; add one, such as PLAINTEXT://:9092");
    variables[variable] = forClients.join();
  }
  const effective = (variable: string): string[] => listElements(variables[variable] ?? env[variable] ?? "");
  // By default, Kafka advertises the host name for a listener without a host.
  const hostless = listElements(variables["TIDEMARK_LISTENERS"] ?? "").filter((entry) => entry.includes("://:"));
  if (hostless.length > 0 && effective("TIDEMARK_ADVERTISED_LISTENERS").length === 0) {
    variables["TIDEMARK_ADVERTISED_LISTENERS"] = hostless.join();
  }
  // By default, Kafka's images bind the advertised ports, as `up` does for several listeners. The port of a single
  // listener on localhost is taken as a host port that is mapped to 9092.
  const single = parseListener(variables["TIDEMARK_ADVERTISED_LISTENERS"] ?? "");
  const hasOwnPort = single !== null && single.port !== KAFKA_PORT_DEFAULT && !isLoopback(single.host);
  if (hasOwnPort && effective("TIDEMARK_LISTENERS").length === 0 && !env["TIDEMARK_BIND"]) {
    variables["TIDEMARK_LISTENERS"] = `${single.name}://:${single.port}`;
  }
  const map = settings.get(PROTOCOL_MAP);
  if (map !== undefined) checkProtocols(map, [...LISTENER_VARIABLES.values()].flatMap(effective));
  return { variables, withoutEffect: [...withoutEffect] };
}

/** Like Kafka, the image starts with unknown keys, which include the settings of the JVM. */
const isWithoutEffect = (key: string): boolean =>
  HARMLESS_KEYS.some((pattern) => pattern.test(key)) || !(brokerConfigKeys.has(key) || isKafkaOnlyKey(key));

/**
 * @param data  The data directory, which `KAFKA_LOG_DIRS` may have selected.
 * @throws TidemarkError BAD_INPUT for a setting that is invalid, or unsafe to ignore.
 */
export function translateKafkaVariables(env: Environment, data: string): Translation {
  const settings = kafkaSettingsOf(env);
  const config: Record<string, string> = {};
  // Many Compose files have the same id, and clusters with the same id would share their objects in a store.
  const withoutEffect: string[] = env["CLUSTER_ID"] ? ["CLUSTER_ID"] : [];
  for (const [key, setting] of settings) {
    if (isSatisfied(key, setting.value, env)) {
      withoutEffect.push(setting.variable);
      continue;
    }
    rejectUnsupported(key, setting);
    const isDataDirectory = /^log\.dirs?$/.test(key) && listElements(setting.value).includes(data);
    if (isDataDirectory || key === PROTOCOL_MAP || LISTENER_VARIABLES.has(key)) continue;
    if (isWithoutEffect(key)) withoutEffect.push(setting.variable);
    else config[key] = setting.value;
  }
  const problem = validateClusterConfig(config);
  if (problem !== null) {
    const key = problem.split(/[\s:;,]+/).find((word) => Object.hasOwn(config, word)) ?? "";
    throw new TidemarkError("BAD_INPUT", `${settings.get(key)?.variable ?? "KAFKA_*"}: ${problem}`);
  }
  const listeners = translateListeners(settings, env);
  return { variables: listeners.variables, config, withoutEffect: [...listeners.withoutEffect, ...withoutEffect] };
}
