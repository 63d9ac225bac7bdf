import type { TopicTiering } from "#contract/tiering.ts";
import { decodeManifest } from "../../../broker/remote/format/manifest-codec.ts";
import { compareNames, ObjectKeys, type ParsedKey } from "../../../broker/remote/format/object-keys.ts";
import type { Facts, PartitionFacts } from "./facts.ts";
import { validBatchAt } from "./file-mirror.ts";
import type { MirroredManifest, RemoteBatch } from "./remote-records.ts";

/** The objects of one partition in one generation. */
export class GenerationMirror {
  /** By key: the claims and manifests that exist. */
  readonly names = new Map<string, ParsedKey>();
  readonly manifests = new Map<string, MirroredManifest>();
  /** The highest leader epoch of any claim or manifest so far. */
  claimedEpoch = -1;

  get newest(): MirroredManifest | null {
    return this.manifests
      .values()
      .reduce<MirroredManifest | null>(
        (best, one) => (best === null || compareNames(best.manifest.id, one.manifest.id) < 0 ? one : best),
        null,
      );
  }
}

/** What the object store holds, read without asking any broker. */
export class StoreMirror {
  readonly keys: ObjectKeys;
  /** The keys of all objects of topics that exist. */
  readonly existing = new Set<string>();
  readonly #facts: Facts;
  /** By key: every remote segment that was ever stored. */
  readonly #segments = new Map<string, readonly RemoteBatch[]>();
  /** By the prefix of their keys. */
  readonly #generations = new Map<string, GenerationMirror>();

  constructor(facts: Facts, clusterId: string) {
    this.#facts = facts;
    this.keys = new ObjectKeys(clusterId);
  }

  generationOf(partition: Pick<PartitionFacts, "topicId" | "partition">, generation: string): GenerationMirror {
    const prefix = this.keys.partitionPrefix(partition as never, generation);
    let known = this.#generations.get(prefix);
    if (known === undefined) this.#generations.set(prefix, (known = new GenerationMirror()));
    return known;
  }

  /** The newest manifest of each generation that the topic's brokers may read, the current generation first. */
  newestOf(partition: PartitionFacts, { generation, inherits }: TopicTiering): MirroredManifest[] {
    return [generation, ...inherits].flatMap((name) => this.generationOf(partition, name).newest ?? []);
  }

  /** Returns the manifest if the object is one. */
  add(key: string, name: ParsedKey, bytes: Uint8Array): MirroredManifest | null {
    this.existing.add(key);
    if (name.kind === "segment") {
      this.#segments.set(key, this.#batchesIn(name, bytes));
      return null;
    }
    const generation = this.generationOf(name, name.generation);
    generation.names.set(key, name);
    generation.claimedEpoch = Math.max(generation.claimedEpoch, name.leaderEpoch);
    if (name.kind === "claim") return null;
    const manifest = decodeManifest(bytes);
    if (manifest === null) throw new Error(`the manifest ${key} cannot be decoded`);
    const batches = manifest.segments.flatMap((segment) => this.#segments.get(this.keys.segment(name, segment)) ?? []);
    const mirrored = { key, manifest, batches };
    generation.manifests.set(key, mirrored);
    return mirrored;
  }

  remove(key: string, name: ParsedKey): void {
    this.existing.delete(key);
    const generation = this.generationOf(name, name.generation);
    generation.names.delete(key);
    generation.manifests.delete(key);
  }

  /** The footer follows the last valid batch. */
  #batchesIn({ topicId, partition }: ParsedKey, bytes: Uint8Array): RemoteBatch[] {
    const namesOf = this.#facts.namesOf(topicId, partition);
    const batches: RemoteBatch[] = [];
    for (let batch = validBatchAt(bytes, 0); batch !== null; batch = validBatchAt(bytes, batch.at + batch.sizeBytes)) {
      batches.push({ ...batch, ids: namesOf(bytes, batch.at) });
    }
    return batches;
  }
}
