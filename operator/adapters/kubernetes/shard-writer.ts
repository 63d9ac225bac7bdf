import type { MetadataOwner } from "../../ports/cluster-control.ts";
import { abandonedNote, mayOverwrite } from "./shard-fencing.ts";
import {
  isSameSpec,
  lost,
  rootName,
  type ShardObject,
  type ShardObjects,
  type ShardReply,
  type ShardSpec,
} from "./shard-objects.ts";

const GIVEN_UP_ANNOTATION = "tidemark.dev/given-up";
/** Somebody keeps changing an object's metadata: after so many rebases the write is tried again later. */
const REBASES_MAX = 5;

/** `conflict`: another controller may write now. `refused`: by the API server, and it can never count. */
export type PutOutcome = "done" | "conflict" | "unknown" | { readonly refused: string };

export const isRefusal = (outcome: PutOutcome): outcome is { readonly refused: string } => typeof outcome === "object";

/** Shards and pages that have yet to be written, by name. Each is encoded when its turn has come. */
export type Parts = Map<string, () => ShardSpec>;

export interface ShardWriterOptions {
  readonly cluster: string;
  /** Put on every object that this store makes. */
  readonly labels: Readonly<Record<string, string>>;
  /** Of every object that this store makes; null = none. */
  readonly owner?: () => MetadataOwner | null;
}

/** The objects of a cluster as they were read. */
export interface Found {
  readonly root: ShardObject | null;
  readonly parts: readonly ShardObject["metadata"][];
}

/**
 * Writes single objects, each by compare-and-swap. Labels and annotations of others are kept.
 * Its methods throw TidemarkError STORE_LOST when an object was deleted.
 */
export class ShardWriter {
  readonly #objects: ShardObjects;
  readonly #options: ShardWriterOptions;
  readonly #rootName: string;
  /** As last seen. */
  readonly #parts: Map<string, ShardObject["metadata"]>;
  #root: ShardObject | null;
  /** A write of the root got no answer: it may still arrive. */
  #isInDoubt = false;

  constructor(objects: ShardObjects, options: ShardWriterOptions, found: Found) {
    this.#objects = objects;
    this.#options = options;
    this.#rootName = rootName(options.cluster);
    this.#root = found.root;
    this.#parts = new Map(found.parts.map((metadata) => [metadata.name, metadata]));
  }

  get hasRoot(): boolean {
    return this.#root !== null;
  }

  get rootUid(): string {
    return this.#root?.metadata.uid ?? "";
  }

  hasPart(name: string): boolean {
    return this.#parts.has(name);
  }

  /** Writes `width` at a time until one fails, and takes those out of `parts` that are written. */
  async putParts(parts: Parts, width: number): Promise<PutOutcome> {
    const failures: PutOutcome[] = [];
    const waiting = parts.entries();
    const work = async (): Promise<void> => {
      for (const [name, specOf] of waiting) {
        const outcome = await this.#putPart(name, specOf());
        if (outcome === "done") parts.delete(name);
        else failures.push(outcome);
        if (failures.length > 0) return;
      }
    };
    await Promise.all(Array.from({ length: width }, work));
    // A part whose write may still arrive is no reason to try on after a refusal: the root will not count it.
    return failures.find((outcome) => outcome === "conflict") ?? failures.find(isRefusal) ?? failures[0] ?? "done";
  }

  /** After `unknown` the same spec has to be put again, until its outcome is known. */
  async putRoot(spec: ShardSpec): Promise<PutOutcome> {
    for (let rebases = 0; rebases < REBASES_MAX; rebases++) {
      if (rebases > 0 || this.#isInDoubt) {
        const seen = await this.#lookAtRoot(spec);
        if (seen !== "unchanged") return seen;
      }
      const reply = await this.#write(this.#rootName, this.#root?.metadata, spec);
      if (reply.kind === "ok") return this.#settle(reply.value, "done");
      if (reply.kind === "refused") return this.#abandon({ refused: reply.reason });
      if (reply.kind !== "unknown") continue;
      this.#isInDoubt = true;
      break;
    }
    return "unknown";
  }

  async #lookAtRoot(wanted: ShardSpec): Promise<PutOutcome | "unchanged"> {
    const reply = await this.#objects.get(this.#rootName);
    if (reply.kind === "missing" && this.#root !== null) throw lost(this.#rootName);
    if (reply.kind !== "ok") return reply.kind === "missing" ? "unchanged" : "unknown";
    if (isSameSpec(reply.value.spec, wanted)) return this.#settle(reply.value, "done");
    if (this.#root === null || !isSameSpec(reply.value.spec, this.#root.spec)) return "conflict";
    this.#root = reply.value;
    return "unchanged";
  }

  /** The same write may have been sent before. It cannot arrive any more once the root has another resource version. */
  async #abandon(refusal: PutOutcome): Promise<PutOutcome> {
    if (!this.#isInDoubt) return refusal;
    if (this.#root === null) return "unknown";
    const { metadata, spec } = this.#root;
    const annotations = { ...metadata.annotations, [GIVEN_UP_ANNOTATION]: abandonedNote(metadata) };
    const reply = await this.#objects.replace({ metadata: { ...metadata, annotations }, spec });
    return reply.kind === "ok" ? this.#settle(reply.value, refusal) : "unknown";
  }

  #settle(root: ShardObject, outcome: PutOutcome): PutOutcome {
    this.#root = root;
    this.#isInDoubt = false;
    return outcome;
  }

  async #putPart(name: string, spec: ShardSpec): Promise<PutOutcome> {
    for (let rebases = 0; rebases < REBASES_MAX; rebases++) {
      const reply = await this.#write(name, this.#parts.get(name), spec);
      if (reply.kind === "refused") return { refused: reply.reason };
      const found = reply.kind === "conflict" ? await this.#objects.get(name) : reply;
      if (found.kind === "missing") throw lost(name);
      if (found.kind !== "ok") return "unknown";
      const isWritten = isSameSpec(found.value.spec, spec);
      if (!isWritten) {
        const root = await this.#objects.get(this.#rootName);
        if (root.kind === "missing") throw lost(this.#rootName);
        if (root.kind !== "ok") return "unknown";
        if (!mayOverwrite({ own: spec, root: root.value.spec })) return "conflict";
      }
      this.#parts.set(name, found.value.metadata);
      if (isWritten) return "done";
    }
    return "unknown";
  }

  #write(name: string, known: ShardObject["metadata"] | undefined, spec: ShardSpec): Promise<ShardReply<ShardObject>> {
    if (known !== undefined) return this.#objects.replace({ metadata: known, spec });
    const owner = this.#options.owner?.() ?? null;
    const owned = owner === null ? {} : { ownerReferences: [owner] };
    return this.#objects.create({ metadata: { name, labels: this.#options.labels, ...owned }, spec });
  }
}
