import { isSameSpec, type ShardObject, type ShardObjects, type ShardReply } from "../shard-objects.ts";

/**
 * What becomes of one write. `dropped`: never arrives, no answer. `landed`: arrives, the answer is lost. `stopped`:
 * the process ends before it is sent: no answer ever. `label`: somebody sets a label just before. `last`: it arrives,
 * and the process ends. `refused`: the API server will not have it. `late`: as `dropped`, but it arrives right before
 * the next write.
 */
export type WriteFault = "none" | "dropped" | "landed" | "stopped" | "label" | "last" | "refused" | "late";

const NEVER = new Promise<never>(() => {});

/** The objects of one namespace; outlives the processes that use it. */
export class FakeApi {
  readonly objects = new Map<string, ShardObject>();
  /** For each object that a store has written, the one that it replaced. */
  readonly #replaced = new WeakMap<ShardObject, ShardObject | null>();
  #resourceVersion = 0;

  put(object: ShardObject): ShardObject {
    const stored = { ...object, metadata: { ...object.metadata, resourceVersion: String(++this.#resourceVersion) } };
    this.objects.set(object.metadata.name, stored);
    return stored;
  }

  /** Creates an object without a resource version, and replaces one with it. */
  write(object: ShardObject): ShardReply<ShardObject> {
    const { name, resourceVersion } = object.metadata;
    const known = this.objects.get(name);
    if (known?.metadata.resourceVersion !== resourceVersion) return { kind: known ? "conflict" : "missing" };
    // As in a real API server, a write that changes nothing keeps the resource version.
    const isSame =
      known !== undefined &&
      isSameSpec(known.spec, object.spec) &&
      JSON.stringify(known.metadata) === JSON.stringify(object.metadata);
    if (isSame) return { kind: "ok", value: known };
    const stored = this.put(object);
    this.#replaced.set(stored, known ?? null);
    return { kind: "ok", value: stored };
  }

  /** With a resource version it is a cache that has missed every later write of a store. */
  list(notOlderThan?: string): ShardObject[] {
    const cached = (object: ShardObject): ShardObject[] => {
      const before = this.#replaced.get(object);
      if (before === undefined || !(Number(object.metadata.resourceVersion) > Number(notOlderThan))) return [object];
      return before === null ? [] : cached(before);
    };
    return [...this.objects.values()].flatMap(cached);
  }

  label(name: string, value: string): void {
    const object = this.objects.get(name);
    if (object === undefined) return;
    this.put({ ...object, metadata: { ...object.metadata, labels: { ...object.metadata.labels, foreign: value } } });
  }

  /** A copy as a backup tool makes it. */
  copy(): Map<string, ShardObject> {
    return new Map(this.objects);
  }
}

/** One process's access to a shared `FakeApi`. */
export class FakeShardObjects implements ShardObjects {
  writes = 0;
  /** Characters of data in them. */
  writtenLength = 0;
  reads = 0;
  /** Lists for which an API server reads the objects of all clusters. */
  quorumLists = 0;
  #isStopped = false;
  #late: () => void = () => {};
  readonly #api: FakeApi;
  readonly #fault: (write: number, object: ShardObject) => WriteFault;
  /** While true nothing gets through. */
  isUnreachable = false;

  constructor(api: FakeApi, fault: (write: number, object: ShardObject) => WriteFault = () => "none") {
    this.#api = api;
    this.#fault = fault;
  }

  /** The process has ended: what it waits for never comes. */
  get isStopped(): boolean {
    return this.#isStopped;
  }

  async get(name: string): Promise<ShardReply<ShardObject>> {
    if (this.#isStopped) return NEVER;
    this.reads++;
    await Promise.resolve();
    if (this.isUnreachable) return { kind: "unknown", reason: "unreachable" };
    const object = this.#api.objects.get(name);
    return object === undefined ? { kind: "missing" } : { kind: "ok", value: object };
  }

  async list(notOlderThan?: string): Promise<ShardReply<readonly ShardObject[]>> {
    if (this.#isStopped) return NEVER;
    this.reads++;
    if (notOlderThan === undefined) this.quorumLists++;
    await Promise.resolve();
    if (this.isUnreachable) return { kind: "unknown", reason: "unreachable" };
    return { kind: "ok", value: this.#api.list(notOlderThan) };
  }

  create(object: ShardObject): Promise<ShardReply<ShardObject>> {
    return this.#write(object);
  }

  replace(object: ShardObject): Promise<ShardReply<ShardObject>> {
    return this.#write(object);
  }

  async #write(object: ShardObject): Promise<ShardReply<ShardObject>> {
    if (this.#isStopped) return NEVER;
    const fault = this.isUnreachable ? "dropped" : this.#fault(++this.writes, object);
    if (fault === "stopped") {
      this.#isStopped = true;
      return NEVER;
    }
    await Promise.resolve();
    this.#late();
    this.#late = () => {};
    if (fault === "refused") return { kind: "refused", reason: "403: exceeded quota" };
    if (fault === "late") {
      this.#late = () => void this.#api.write(object);
      return { kind: "unknown", reason: "late" };
    }
    if (fault === "label") this.#api.label(object.metadata.name, String(this.writes));
    if (fault === "dropped") return { kind: "unknown", reason: "dropped" };
    const reply = this.#api.write(object);
    this.writtenLength += object.spec.data.length;
    if (fault === "last") {
      this.#isStopped = true;
      return NEVER;
    }
    if (fault === "landed") return { kind: "unknown", reason: "the answer was lost" };
    return reply;
  }
}
