import { assert } from "#base/assert.ts";
import type { LeaderEpoch, PartitionIndex, TopicId } from "#base/ids.ts";
import type { Random } from "#base/random.ts";
import type { ManifestId } from "../../storage/remote/remote-state.ts";
import type { RemoteSegment } from "./manifest.ts";

/*
 * CLUSTER-ID/topics/TOPIC-ID/GENERATION/PARTITION/manifests/EPOCH-SEQUENCE-WRITER
 * CLUSTER-ID/topics/TOPIC-ID/GENERATION/PARTITION/segments/EPOCH-SEQUENCE-WRITER
 *
 * Numbers in names are padded with zeros, so a list returns them by leader epoch, then by sequence.
 */

export interface PartitionRef {
  readonly topicId: TopicId;
  readonly partition: PartitionIndex;
}

/** The parts of the name of a claim, a manifest or a remote segment. Remote segments have their own sequence. */
export type ObjectName = Omit<ManifestId, "generation">;

export interface ParsedKey extends PartitionRef, ManifestId {
  readonly kind: "claim" | "manifest" | "segment";
  /** The last part of the key. */
  readonly name: string;
}

const NAME = /^(\d{10})-(\d{10})-([0-9a-f]+)$/;
const KEY = /^([0-9a-f]{32})\/([0-9a-f]+)\/(0|[1-9]\d{0,9})\/(manifests|segments)\/([^/]+)$/;

const padded = (value: number): string => String(value).padStart(10, "0");

/** The random part of the names that one writer uses. 64 bits keep names short. */
export const newWriter = (random: Random): string => random.id().slice(-16);

export const objectNameOf = ({ leaderEpoch, sequence, writer }: ObjectName): string =>
  `${padded(leaderEpoch)}-${padded(sequence)}-${writer}`;

/** Null if Tidemark did not create the name. */
export function parseObjectName(name: string): ObjectName | null {
  const [, leaderEpoch, sequence, writer] = NAME.exec(name) ?? [];
  if (writer === undefined) return null;
  return { leaderEpoch: Number(leaderEpoch) as LeaderEpoch, sequence: Number(sequence), writer };
}

/** Orders the names of one generation. Negative: `one` is older. */
export const compareNames = (one: ObjectName, other: ObjectName): number =>
  one.leaderEpoch - other.leaderEpoch || one.sequence - other.sequence;

export const isSameManifest = (one: ManifestId, other: ManifestId): boolean =>
  one.generation === other.generation && one.writer === other.writer && compareNames(one, other) === 0;

/** The keys of one cluster's objects. Every prefix ends with a slash. */
export class ObjectKeys {
  readonly #cluster: { readonly clusterId: string };

  /** A broker passes its session, because it learns the cluster id at its first registration. */
  constructor(cluster: string | { readonly clusterId: string }) {
    this.#cluster = typeof cluster === "string" ? { clusterId: cluster } : cluster;
  }

  get topicsPrefix(): string {
    assert(this.#cluster.clusterId !== "", "a broker uses the object store only after its first registration");
    return `${this.#cluster.clusterId}/topics/`;
  }

  generationPrefix(topicId: TopicId, generation: string): string {
    return `${this.topicsPrefix}${topicId}/${generation}/`;
  }

  partitionPrefix({ topicId, partition }: PartitionRef, generation: string): string {
    return `${this.generationPrefix(topicId, generation)}${partition}/`;
  }

  /** Of claims and manifests. */
  manifestsPrefix(partition: PartitionRef, generation: string): string {
    return `${this.partitionPrefix(partition, generation)}manifests/`;
  }

  segmentsPrefix(partition: PartitionRef, generation: string): string {
    return `${this.partitionPrefix(partition, generation)}segments/`;
  }

  /** With sequence 0, the key of a claim. */
  manifest(partition: PartitionRef, id: ManifestId): string {
    return this.manifestsPrefix(partition, id.generation) + objectNameOf(id);
  }

  segment(partition: PartitionRef, { generation, name }: Pick<RemoteSegment, "generation" | "name">): string {
    return this.segmentsPrefix(partition, generation) + name;
  }

  /** Null if the key is not that of a claim, manifest or remote segment of this cluster. */
  parse(key: string): ParsedKey | null {
    if (!key.startsWith(this.topicsPrefix)) return null;
    const [, topicId, generation, partition, directory, name] = KEY.exec(key.slice(this.topicsPrefix.length)) ?? [];
    const parts = name === undefined ? null : parseObjectName(name);
    if (parts === null) return null;
    const manifestKind = parts.sequence === 0 ? "claim" : "manifest";
    return {
      ...parts,
      kind: directory === "segments" ? "segment" : manifestKind,
      topicId: topicId as TopicId,
      generation: generation!,
      partition: Number(partition) as PartitionIndex,
      name: name!,
    };
  }
}
