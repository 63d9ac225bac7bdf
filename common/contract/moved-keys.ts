import { FIXED_KEYS } from "./ignored-keys.ts";

/*
 * Kafka's keys for listeners and rights. Here a Cluster has fields for them, and whoever brings a server.properties
 * along is told which.
 */

const AUTHENTICATION = "spec.listeners[].authentication";

const fields: readonly (readonly [RegExp, string])[] = [
  [/^(advertised\.)?listeners$|^listener\.security\.protocol\.map$/, "spec.listeners"],
  [/ssl\.(keystore|key|certificate)\b/, "spec.listeners[].tls"],
  [/ssl\.client\.auth$/, `${AUTHENTICATION}.certificates.mode`],
  [/ssl\.principal\.mapping\.rules$/, `${AUTHENTICATION}.certificates.mappingRules`],
  [/ssl\.truststore\b/, `${AUTHENTICATION}.certificates.authorities`],
  [/sasl\.oauthbearer\.jwks\.endpoint\.url$/, `${AUTHENTICATION}.oauth.jwksUrl`],
  [/sasl\.oauthbearer\.expected\.audience$/, `${AUTHENTICATION}.oauth.audience`],
  [/sasl\.oauthbearer\.expected\.issuer$/, `${AUTHENTICATION}.oauth.issuer`],
  [/sasl\.oauthbearer\.sub\.claim\.name$/, `${AUTHENTICATION}.oauth.usernameClaim`],
  [/sasl\.(enabled\.mechanisms|jaas\.config)$/, `${AUTHENTICATION}.mechanisms`],
  [/^authorizer\.class\.name$/, "spec.authorization"],
  [/^super\.users$/, "spec.authorization.superUsers"],
  [/^broker\.rack$/, "spec.rack"],
  [/^(metadata\.)?log\.dirs?$/, "spec.storage"],
  [/^remote\.log\.(storage|metadata)\.|^(rsm|rlmm)\.config\./, "spec.objectStore"],
];

/** The field of a Cluster that says what this key of Kafka's says; null if there is none. */
const fieldFor = (key: string): string | null => fields.find(([pattern]) => pattern.test(key))?.[1] ?? null;

const removals: readonly (readonly [RegExp, string])[] = [
  [/^(kafka\.metrics|metric)\.reporters$/, "brokers serve Prometheus metrics at /metrics"],
  [/\.class(es|\.names?)?$|^config\.providers\b/, "brokers cannot load Java plugins"],
  [/(^|\.)ssl\.(cipher\.suites|protocol)$/, "listeners use TLS 1.2 and 1.3 with Node's default cipher suites"],
  [/(^|\.)sasl\.kerberos\./, "Kerberos is not supported, so use SCRAM, OAuth or client certificates"],
  [/^(broker|node)\.id$/, "brokers are numbered automatically"],
  [/^(zookeeper|controller)\.|^process\.roles$/, "there is no KRaft quorum and no ZooKeeper"],
  [/(^|\.)inter\.broker\./, "brokers replicate over their internal port"],
  [/^log\.message\.timestamp\.difference\.max\.ms$/, "log.message.timestamp.before.max.ms and after.max.ms replace it"],
];

/** One line that says what to do about a Kafka key that brokers lack; null if the key is unknown. */
export function unsupportedKeyProblem(key: string): string | null {
  const fixed = FIXED_KEYS.get(key);
  if (fixed !== undefined) return `${key} must be ${fixed.value}; remove it, and ${fixed.advice}`;
  const field = fieldFor(key);
  if (field !== null) return `unknown broker config ${key}; in a Cluster, set ${field} instead`;
  const reason = removals.find(([pattern]) => pattern.test(key))?.[1];
  return reason === undefined ? null : `unknown broker config ${key}; remove it: ${reason}`;
}
