import type { Handler } from "../../../broker/handlers/handler.ts";
import { handlers } from "../../../broker/handlers/table.ts";
import { cuts } from "../../../broker/server/request-parts.ts";
import { encodeRequest } from "#protocol/frame.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { REPEATED_TEXT_BYTES_MAX, entriesMaxOf, REQUEST_TEXT_BYTES_MAX } from "#protocol/request-limits.ts";
import { type AnyField, inRange, type Shape } from "#protocol/schema.ts";

/** An existing topic, so that generated requests get past the first checks of their handlers. */
export const TOPIC = "t";

/** One generated request. It is built on demand: all of them together take gigabytes. */
export interface Generated {
  readonly name: string;
  /** Part of the subset that `make test` sends: at least one request for each API and route that has any. */
  readonly isQuick: boolean;
  readonly port: "kafka" | "http";
  bytes(): Uint8Array[];
}

/** The names of the arrays from the request down to one array. */
type Path = readonly string[];

interface Plan {
  readonly version: number;
  readonly topicId: string;
  /** The length of the array at a path, joined by dots. Other arrays have one element. */
  readonly lengths: ReadonlyMap<string, number>;
  /** Arrays that do not lead to one of `lengths` are empty instead. */
  readonly isBare?: boolean;
  /** Elements differ in their names and numbers. Otherwise they repeat one valid element. */
  readonly isDistinct: boolean;
  /** Strings in the elements of the array at this path have the greatest length that the protocol allows. */
  readonly longAt?: string;
  /** The size of each byte string. */
  readonly bytesLength?: number;
}

const STRING_BYTES_MAX = 32_767;
/** Leaves room for the single elements of the other arrays. */
const SPARE_ENTRIES = 100;
/** Two of them fit `socket.request.max.bytes`. */
const LARGE_BYTES = 49 * 1024 * 1024;
/** These store each distinct entry for good and cannot only validate. The cost of stored state is not measured here. */
const STORING: ReadonlySet<string> = new Set(["CreateAcls", "AlterUserScramCredentials"]);
const STORED_MAX = 1000;
/** Distinct entries of a request that is handled in parts. More parts take longer, but each part is the same. */
const CUT_ENTRIES = 50_000;
/** The quick subset repeats the elements of every array this often, and goes to the limit for some APIs. */
const QUICK_ENTRIES = 5000;
const QUICK = `repeated ${QUICK_ENTRIES} times`;
const QUICK_AT_LIMIT: ReadonlySet<string> = new Set(["Produce", "Fetch", "CreateTopics", "WriteTxnMarkers"]);

/** Values with which a field is valid and makes the most work. Other numbers are 0, other booleans true. */
const valid: readonly (readonly [RegExp, unknown])[] = [
  [/^(transactionalId|groupInstanceId|instanceId|clusterId|cursor|subscribedTopicRegex|serverAssignor)$/, null],
  [/^(allowAutoTopicCreation|strict)$/, false],
  [/^(acks|numPartitions|replicationFactor|mechanism|endpointType|isolationLevel)$/, 1],
  [/^(sessionEpoch|timestamp|nodeId|currentLeaderEpoch|lastFetchedEpoch|generationIdOrMemberEpoch)$/, -1],
  [/^(resourceType|resourceTypeFilter)$/, 2],
  [/^(resourcePatternType|patternTypeFilter|operation|permissionType)$/, 3],
  [/^(principal|principalFilter)$/, "User:u"],
  [/^(host|hostFilter)$/, "*"],
  [/^entityType$/, "user"],
  [/^key$/, "producer_byte_rate"],
  [/^protocolType$/, "consumer"],
  [/^memberId$/, ""],
  [/^iterations$/, 4096],
  [/imeoutMs$/, 10_000],
  [/(axBytes|maxRecords|batchSize|responsePartitionLimit|count)$/, 1_000_000],
];
/** Fields that tell the elements of an array apart. */
const IDENTIFYING = /name|topic$|topicId|partition$|index|groupId|memberId|transactionalId|producerId/i;

const hex = (index: number): string => (index + 1).toString(16).padStart(32, "0");

class Builder {
  readonly #plan: Plan;
  readonly #batch = buildBatch([{ key: "k", value: "v", timestamp: Date.now() }]);

  constructor(plan: Plan) {
    this.#plan = plan;
  }

  /** @param index  of the struct in its array; null when it is to be the valid element. */
  struct(shape: Shape, path: string, index: number | null): Record<string, unknown> {
    const struct: Record<string, unknown> = {};
    for (const [name, field] of Object.entries(shape)) {
      if (!inRange(field.versions, this.#plan.version) || field.tag !== undefined) continue;
      const at = path === "" ? name : `${path}.${name}`;
      const known = valid.find(([pattern]) => pattern.test(name))?.[1];
      const fits = known === null ? inRange(field.nullableVersions, this.#plan.version) : known !== undefined;
      if (field.kind === "array") struct[name] = this.#array(field, at);
      else if (fits && (known === null || typeof known === typeof this.#scalar(field, "", null))) struct[name] = known;
      else if (field.kind === "struct") struct[name] = this.struct(field.shape!, at, null);
      else struct[name] = this.#scalar(field, path, IDENTIFYING.test(name) ? index : null);
    }
    return struct;
  }

  #array(field: AnyField, path: string): unknown[] | null {
    const { lengths, isDistinct, version } = this.#plan;
    const element = field.element!;
    const length = lengths.get(path) ?? 1;
    // A null array asks for everything, which makes the larger response.
    const isOnPath = [...lengths.keys()].some((one) => one === path || one.startsWith(`${path}.`));
    if (!isOnPath && inRange(field.nullableVersions, version)) return null;
    if (!isOnPath && this.#plan.isBare === true) return [];
    const { shape } = element;
    const first = shape === undefined ? this.#scalar(element, path, null) : this.struct(shape, path, null);
    if (!isDistinct || length === 1) return new Array<unknown>(length).fill(first);
    if (shape === undefined) return Array.from({ length }, (_, index) => this.#scalar(element, path, index));
    const base = first as Record<string, unknown>;
    const varied = Object.keys(base).filter((name) => IDENTIFYING.test(name) && !Array.isArray(base[name]));
    return Array.from({ length }, (_, index) => {
      const one = { ...base };
      for (const name of varied) if (shape[name]!.kind !== "array") one[name] = this.#scalar(shape[name]!, path, index);
      return one;
    });
  }

  #scalar({ kind }: AnyField, path: string, index: number | null): unknown {
    if (kind === "string") {
      const text = index === null ? TOPIC : `${TOPIC}${index}`;
      return path === this.#plan.longAt ? text.padStart(STRING_BYTES_MAX, "x") : text;
    }
    if (kind === "uuid") return index === null ? this.#plan.topicId : hex(index);
    if (kind === "boolean") return true;
    if (kind === "records") return this.#batch;
    if (kind === "bytes") return new Uint8Array(this.#plan.bytesLength ?? 32);
    if (kind === "struct") return undefined;
    return kind === "float64" ? 1e9 : (index ?? 0);
  }
}

interface ArrayAt {
  readonly path: Path;
  readonly field: AnyField;
}

function arraysOf(shape: Shape, version: number, above: Path = []): ArrayAt[] {
  return Object.entries(shape).flatMap(([name, field]) => {
    if (field.kind !== "array" || !inRange(field.versions, version)) return [];
    const path = [...above, name];
    return [{ path, field }, ...arraysOf(field.element?.shape ?? {}, version, path)];
  });
}

/** Every array of the API's requests, in the newest version that has it. */
function arraysByVersion({ api, served }: Handler): (ArrayAt & { readonly version: number })[] {
  const found = new Map<string, ArrayAt & { version: number }>();
  for (let version = served.min; version <= served.max; version++) {
    for (const one of arraysOf(api.request, version)) found.set(one.path.join("."), { ...one, version });
  }
  return [...found.values()];
}

/** The oldest version that has the array: topics have names there, and ids in the newest. */
function oldestVersion({ api, served }: Handler, path: string): number {
  let version = served.min;
  while (!arraysOf(api.request, version).some((one) => one.path.join(".") === path)) version++;
  return version;
}

type Variant = Omit<Plan, "topicId"> & { readonly kind: string };

function variantsOf(handler: Handler, { path, field, version }: ArrayAt & { version: number }): Variant[] {
  const at = path.join(".");
  const oldest = oldestVersion(handler, at);
  const inner = (of: number): number => arraysOf(field.element?.shape ?? {}, of).length;
  // Each element brings one element of each array within it.
  const entries = entriesMaxOf(handler.api.name) - SPARE_ENTRIES;
  const most = Math.floor(entries / (1 + inner(version)));
  const distinct = STORING.has(handler.api.name) ? STORED_MAX : handler.api.name in cuts ? CUT_ENTRIES : entries;
  const isInnermost = inner(version) === 0;
  const repeated = (kind: string, count: number): Variant => {
    return { kind, version, lengths: new Map([[at, count]]), isDistinct: false };
  };
  const variants: Variant[] = [
    repeated(QUICK, Math.min(most, QUICK_ENTRIES)),
    ...(isInnermost ? [repeated("repeated", most)] : []),
    { kind: "distinct", version, lengths: new Map([[at, distinct]]), isDistinct: true, isBare: true },
  ];
  const strings = Object.values(field.element?.shape ?? {}).filter(({ kind }) => kind === "string").length;
  // The longest strings count eightfold.
  const longCount = Math.floor(REQUEST_TEXT_BYTES_MAX / STRING_BYTES_MAX / 8 / Math.max(1, strings)) - 1;
  variants.push({
    kind: "long names",
    version: oldest,
    lengths: new Map([[at, longCount]]),
    isDistinct: true,
    longAt: at,
  });
  if (path.length === 1) return variants;
  const longAt = path.slice(0, -1).join(".");
  const count = Math.floor(REPEATED_TEXT_BYTES_MAX / STRING_BYTES_MAX / (1 + inner(oldest))) - 8;
  variants.push({
    kind: "under a long name",
    version: oldest,
    lengths: new Map([[at, count]]),
    isDistinct: true,
    longAt,
  });
  const side = Math.floor((most * 0.9) ** (1 / path.length));
  const lengths = new Map(path.map((_, depth) => [path.slice(0, depth + 1).join("."), side]));
  return [...variants, { kind: "nested", version, lengths, isDistinct: false }];
}

function requestsOf(handler: Handler, topicId: string): Generated[] {
  const { api, served } = handler;
  const generated = (name: string, plan: Omit<Plan, "topicId">, isQuick: boolean): Generated => ({
    name: `${api.name} v${plan.version}: ${name}`,
    isQuick,
    port: "kafka",
    bytes() {
      const body = new Builder({ ...plan, topicId }).struct(api.request, "", null);
      // A second member would wait for the first one to rejoin.
      if (api.name === "JoinGroup") body["groupId"] = `${name} ${plan.version}`;
      return encodeRequest(api, { version: plan.version, correlationId: 1, clientId: "limits" }, body as never);
    },
  });
  const arrays = arraysByVersion(handler);
  const deepest = arrays.toSorted((left, right) => right.path.length - left.path.length)[0];
  const requests = arrays.flatMap((array) =>
    variantsOf(handler, array).map((variant) =>
      generated(
        `${array.path.join(".")}, ${variant.kind}`,
        variant,
        variant.kind === QUICK || (array === deepest && variant.kind === "repeated" && QUICK_AT_LIMIT.has(api.name)),
      ),
    ),
  );
  const versions = Array.from({ length: served.max - served.min + 1 }, (_, index) => served.min + index);
  const single = versions.flatMap((version) => {
    const plan = { version, lengths: new Map(), isDistinct: false };
    return [generated("one entry", plan, true), generated("long strings", { ...plan, longAt: "" }, true)];
  });
  const large = { version: served.max, lengths: new Map(), isDistinct: false, bytesLength: LARGE_BYTES };
  const hasBytes = api.hasViewsInRequest && api.name !== "Produce";
  return [...single, ...requests, ...(hasBytes ? [generated("large byte strings", large, false)] : [])];
}

/**
 * Requests at the limits of request-limits.ts, derived from the schema of every API: each array with repeated
 * elements, with distinct elements, with the longest names, and as wide as it can be at every level of nesting.
 * @param topicId  of TOPIC.
 */
export function kafkaRequests(topicId: string): Generated[] {
  // Without TOPIC, later requests would fail their first checks.
  const rankOf = ({ api }: Handler): number => (api.name === "DeleteTopics" ? 1 : 0);
  return handlers.toSorted((a, b) => rankOf(a) - rankOf(b)).flatMap((handler) => requestsOf(handler, topicId));
}
