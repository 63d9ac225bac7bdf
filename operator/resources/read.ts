import { isObject } from "#base/shape.ts";
import { ADMIN_USER } from "#contract/users.ts";
import { authenticationProblems } from "./authentication-problems.ts";
import { type Breach, breaches, show } from "./check.ts";
import { type Cluster, clusterSchema } from "./cluster.ts";
import { type SecurityLevel, withSecurityDefaults } from "./cluster-security.ts";
import { API_GROUP, API_VERSION } from "./fields.ts";
import { fieldsWithoutEffect } from "./local-effects.ts";
import { DEFAULT_LISTENERS } from "./listeners.ts";
import { nearest } from "#base/nearest.ts";
import type { Schema } from "./schema.ts";
import { type SchemaObject, schemaResourceSchema, subjectOf } from "./schema-resource.ts";
import { type Topic, topicNameOf, topicSchema } from "./topic.ts";
import { hasPassword, type User, usernameOf, userSchema } from "./user.ts";
import { objectsOf, refuse, type SourceFile, type WrittenObject } from "./yaml-documents.ts";

/** What the files of one `up` say. */
export interface Resources {
  /** Null when no file has a Cluster. */
  readonly cluster: Cluster | null;
  readonly topics: readonly Topic[];
  readonly users: readonly User[];
  readonly schemas: readonly SchemaObject[];
  /** Fields that are given and valid but count on Kubernetes only, each once. */
  readonly withoutEffect: readonly string[];
  /** Why each skipped object is skipped: "Namespace shop is skipped: it applies only on Kubernetes". */
  readonly passedOver: readonly string[];
}

/** What may stand in `spec.config` of one kind. */
export interface ConfigRules {
  /** Every key that exists. */
  readonly names: readonly string[];
  /** Whether `validate` judges a key that is not in `names`. */
  isKafkaOnly?(name: string): boolean;
  /** One line that says what is wrong with the values of known keys, or null. */
  validate(config: Readonly<Record<string, string>>): string | null;
}

export interface AllConfigRules {
  readonly Cluster: ConfigRules;
  readonly Topic: ConfigRules;
}

const schemas = { Cluster: clusterSchema, Topic: topicSchema, User: userSchema, Schema: schemaResourceSchema } as const;
const kinds = Object.keys(schemas);
const STRIMZI_API = /^([a-z]+[.])?strimzi[.]io[/]/;
const STRIMZI_ADVICE = "see docs/how-to/migration.md#strimzi-resources";

interface Found {
  readonly resource: Cluster | Topic | User | SchemaObject;
  /** "cluster.yaml: document 2 (Topic orders)". */
  readonly where: string;
}

/**
 * Reads and checks resources out of YAML files of one or several documents.
 * @param chosen  what counts for a Cluster that does not say `security`.
 * @param options.impliesCluster  accept Topics and Users without a Cluster.
 * @param options.maySkipUsers  skip Users with passwords, if the Cluster is open only because it sets no security.
 * @throws TidemarkError BAD_INPUT, one line: file, document, field, what is wrong and what to do.
 */
export function readResources(
  files: readonly SourceFile[],
  rules: AllConfigRules,
  chosen: SecurityLevel = "Open",
  { impliesCluster = false, maySkipUsers = false } = {},
): Resources {
  const passedOver: string[] = [];
  const found = files.flatMap((file) => readFile(file, passedOver));
  for (const { resource, where } of found) {
    if (resource.kind === "Cluster" || resource.kind === "Topic") checkConfig(resource, where, rules[resource.kind]);
  }
  const clusters = found.filter(({ resource }) => resource.kind === "Cluster");
  const second = clusters[1];
  if (second !== undefined)
    refuse(second.where, "is a second Cluster, but `up` runs only one; move it to a separate file");
  const cluster = (clusters[0]?.resource as Cluster | undefined) ?? null;
  const referred = cluster ?? (impliesCluster ? impliedCluster(found, chosen) : null);
  const topics: Topic[] = [];
  const names = new Set<string>();
  for (const { resource, where } of found) {
    if (resource.kind !== "Topic") continue;
    checkTopic(resource, where, referred, names);
    names.add(topicNameOf(resource));
    topics.push(resource);
  }
  const [problem] = authenticationProblems(cluster?.spec ?? {});
  if (problem !== undefined) refuse(clusters[0]?.where ?? "", problem);
  const { certificates } = cluster?.spec.listeners?.[0]?.authentication ?? {};
  if (certificates !== undefined && certificates.authorities === undefined) {
    const says = "must have certificates.authorities: a Cluster has its own client CA only on Kubernetes";
    refuse(clusters[0]?.where ?? "", says);
  }
  const isOpenByDefault = chosen === "Open" && cluster !== null && !setsSecurity(cluster);
  const skipsPasswords = maySkipUsers && isOpenByDefault;
  // A skipped User is checked as `--secure` would apply it.
  const valid = usersIn(found, referred, skipsPasswords ? "Secure" : chosen);
  const skipped = valid.filter(({ spec }) => skipsPasswords && hasPassword(spec));
  const users = valid.filter((user) => !skipped.includes(user));
  for (const { metadata } of skipped) {
    passedOver.push(`User ${metadata.name} is skipped: clients on loopback need no password; --secure applies it`);
  }
  const declared = schemasIn(found, referred);
  const withoutEffect = fieldsWithoutEffect(cluster, topics, users, declared);
  return { cluster, topics, users, schemas: declared, withoutEffect, passedOver };
}

const setsSecurity = ({ spec: { security, listeners = [] } }: Cluster): boolean =>
  security !== undefined || listeners.some((listener) => (listener.security ?? listener.authentication) !== undefined);

/** The Cluster that the first resource names. Its size is unknown, so the controller checks replication factors. */
function impliedCluster(found: readonly Found[], chosen: SecurityLevel): Cluster {
  const user = found.find(({ resource }) => resource.kind === "User" && hasPassword(resource.spec));
  if (user !== undefined && chosen === "Open") {
    refuse(user.where, "a User requires authentication; add --secure, or a Cluster with security: Secure");
  }
  const [name = ""] = found.flatMap(({ resource }) =>
    resource.kind === "Cluster" ? [] : resource.spec.clusterRef.name,
  );
  return { apiVersion: API_VERSION, kind: "Cluster", metadata: { name }, spec: { replicas: Infinity } };
}

/** The Cluster of the files, which is the one that the resource must name. */
function referredCluster({ spec }: Topic | User | SchemaObject, where: string, cluster: Cluster | null): Cluster {
  if (cluster === null) refuse(where, "the files contain no Cluster; add the Cluster that clusterRef names");
  const wanted = spec.clusterRef.name;
  if (wanted === cluster.metadata.name) return cluster;
  return refuse(where, `spec.clusterRef.name is ${show(wanted)}, but the Cluster is ${show(cluster.metadata.name)}`);
}

function usersIn(found: readonly Found[], inFiles: Cluster | null, chosen: SecurityLevel): User[] {
  const users: User[] = [];
  for (const { resource, where } of found) {
    if (resource.kind !== "User") continue;
    const name = usernameOf(resource);
    if (users.some((one) => usernameOf(one) === name)) refuse(where, `user ${name} is defined twice; remove one`);
    const { metadata, spec } = referredCluster(resource, where, inFiles);
    const { listeners } = withSecurityDefaults(spec, { chosen, byDefault: [...DEFAULT_LISTENERS] });
    if (name === ADMIN_USER)
      refuse(where, `user ${ADMIN_USER} is reserved for the cluster's admin user; choose another username`);
    if (hasPassword(resource.spec) && listeners?.[0]?.authentication === undefined) {
      const flag = (spec.security ?? spec.listeners?.[0]?.security) === undefined ? "--secure, or add " : "";
      const remedy = `add ${flag}authentication: {} to its first listener`;
      refuse(where, `Cluster ${metadata.name} has no listener that authenticates clients; ${remedy}`);
    }
    users.push(resource);
  }
  return users;
}

function schemasIn(found: readonly Found[], inFiles: Cluster | null): SchemaObject[] {
  const bySubject = new Map<string, SchemaObject>();
  for (const { resource, where } of found) {
    if (resource.kind !== "Schema") continue;
    const subject = subjectOf(resource);
    if (bySubject.has(subject)) refuse(where, `subject ${subject} is defined twice; list its versions in one Schema`);
    referredCluster(resource, where, inFiles);
    bySubject.set(subject, resource);
  }
  return [...bySubject.values()];
}

function checkTopic(topic: Topic, where: string, inFiles: Cluster | null, names: ReadonlySet<string>): void {
  const name = topicNameOf(topic);
  if (names.has(name)) refuse(where, `topic ${name} is defined twice; remove one`);
  const cluster = referredCluster(topic, where, inFiles);
  const factor = topic.spec.replicationFactor ?? 1;
  if (factor > cluster.spec.replicas) {
    const has = cluster.spec.replicas;
    const says = `spec.replicationFactor ${factor} exceeds the ${has} brokers of Cluster ${cluster.metadata.name}`;
    refuse(where, `${says}; raise its spec.replicas or lower the factor`);
  }
}

function checkConfig(resource: Cluster | Topic, where: string, rules: ConfigRules): void {
  const config = resource.spec.config ?? {};
  for (const key of Object.keys(config)) {
    if (rules.names.includes(key) || rules.isKafkaOnly?.(key) === true) continue;
    const meant = nearest(key, rules.names);
    const hint = meant === null ? "docs/reference/configuration.md lists the known keys" : `did you mean ${meant}?`;
    refuse(where, `spec.config.${show(key)} is an unknown key; ${hint}`);
  }
  const says = rules.validate(config);
  if (says !== null) refuse(where, `spec.config: ${says}`);
}

/** @param passedOver  receives a line for each object that is skipped. */
function readFile(file: SourceFile, passedOver: string[]): Found[] {
  const found: Found[] = [];
  let strimzi: string | undefined;
  for (const written of objectsOf(file)) {
    const others = othersName(written.value);
    if (others === null) found.push(readObject(written));
    else if (isOfStrimzi(written.value)) {
      strimzi ??= others;
      passedOver.push(`${others} is skipped: it is a Strimzi resource; ${STRIMZI_ADVICE}`);
    } else passedOver.push(`${others} is skipped: it applies only on Kubernetes`);
  }
  if (found.length > 0) return found;
  if (strimzi === undefined) refuse(file.name, "contains no resource; see examples/quickstart.yaml for an example");
  return refuse(file.name, `${strimzi} is a Strimzi resource, which Tidemark does not read; ${STRIMZI_ADVICE}`);
}

const isOfStrimzi = (value: unknown): boolean => isObject(value) && STRIMZI_API.test(String(value["apiVersion"]));

/** What an object of other API groups is called; null of ours, and of what only looks a little different from ours. */
function othersName(value: unknown): string | null {
  if (!isObject(value)) return null;
  const { apiVersion, kind, metadata } = value;
  if (typeof apiVersion !== "string" || typeof kind !== "string") return null;
  // Files that have another operator's Schema beside a Cluster must keep working.
  if (kinds.includes(kind) && kind !== "Schema") return null;
  if (apiVersion.startsWith(API_GROUP)) return null;
  return isObject(metadata) && typeof metadata["name"] === "string" ? `${kind} ${metadata["name"]}` : kind;
}

function readObject({ value, place }: WrittenObject): Found {
  if (!isObject(value)) refuse(place, `must be a map with apiVersion, kind, metadata and spec, not ${show(value)}`);
  const { apiVersion, kind, metadata } = value;
  if (apiVersion !== API_VERSION) refuse(place, `apiVersion must be ${API_VERSION}, not ${show(apiVersion)}`);
  if (typeof kind !== "string" || !Object.hasOwn(schemas, kind)) {
    const meant = typeof kind === "string" ? nearest(kind, kinds) : null;
    const hint = meant === null ? `known kinds: ${kinds.join(", ")}` : `did you mean ${meant}?`;
    refuse(place, `kind ${show(kind)} is unknown; ${hint}`);
  }
  const name = isObject(metadata) && typeof metadata["name"] === "string" ? ` ${metadata["name"]}` : "";
  const where = `${place} (${kind}${name})`;
  const schema: unknown = schemas[kind as keyof typeof schemas];
  const resource = asApplied(schema as Schema, asWritten(value));
  const all = breaches(schema as Schema, resource);
  if (all.length > 0) refuse(where, summary(all));
  return { resource: resource as Found["resource"], where };
}

/**
 * What its author wrote: without the status that Kubernetes adds. In a configuration 2, true and "2" may be written
 * alike, and are text.
 */
export function asWritten({ status: _, ...value }: Record<string, unknown>): object {
  const { spec } = value;
  if (!isObject(spec) || !isObject(spec["config"])) return value;
  const texts = Object.entries(spec["config"]).map(([key, one]) => [
    key,
    typeof one === "number" || typeof one === "boolean" ? String(one) : one,
  ]);
  return { ...value, spec: { ...spec, config: Object.fromEntries(texts) as unknown } };
}

/**
 * What the API server makes of it: a field without a value is a field that is not there, unless it is needed; `yes` and
 * `on` are truth values, as in the YAML that `kubectl` reads.
 */
function asApplied(schema: Schema, value: unknown): unknown {
  if (Array.isArray(value)) return value.map((part) => asApplied(schema.items ?? {}, part));
  if (schema.type === "boolean" && typeof value === "string") return truths[value.toLowerCase()] ?? value;
  if (!isObject(value)) return value;
  const others = Object.values(schema.patternProperties ?? {})[0] ?? {};
  const kept = Object.entries(value).filter(([key, part]) => part !== null || schema.required?.includes(key) === true);
  return Object.fromEntries(kept.map(([key, part]) => [key, asApplied(schema.properties?.[key] ?? others, part)]));
}

const truths: Readonly<Record<string, boolean>> = { yes: true, on: true, no: false, off: false };

/** The first breach in full; how many more there are. */
function summary(all: readonly Breach[]): string {
  const [first] = all;
  const more = all.length > 1 ? ` (and ${all.length - 1} more)` : "";
  return first === undefined ? "" : `${first.path} ${first.says}${more}`;
}
