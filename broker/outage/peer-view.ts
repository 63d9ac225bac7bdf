import { type BrokerId, type LeaderEpoch, partitionKey } from "#base/ids.ts";
import { flag, isObject, nullable, object, text, whole } from "#base/shape.ts";
import { metadataVersion } from "#contract/row-shapes.ts";
import { isNewer, type MetadataVersion } from "#contract/rows.ts";
import type { MetadataImage } from "../control/metadata-image.ts";

/** A broker without a controller asks a peer what the peer's metadata says about it. */
export interface PeerViewRequest {
  readonly clusterId: string;
  readonly broker: BrokerId;
  /** The newest version that the broker knows, from its own metadata or from an earlier response. */
  readonly version: MetadataVersion;
}

/** The requesting broker, according to one version of the metadata. */
export interface PeerView {
  readonly version: MetadataVersion;
  readonly isFenced: boolean;
  /** The partitions that the broker leads, by `partitionKey`. */
  readonly leaderEpochs: Readonly<Record<string, LeaderEpoch>>;
}

export interface PeerViewResponse {
  readonly hasController: boolean;
  /** Null unless the peer's metadata is newer than the request's version. */
  readonly view: PeerView | null;
}

const request = object({ clusterId: text, broker: whole(0), version: metadataVersion });
const leaderEpochs = (value: unknown): boolean => isObject(value) && Object.values(value).every(whole(0));
const response = object({
  hasController: flag,
  view: nullable(object({ version: metadataVersion, isFenced: flag, leaderEpochs })),
});

export const isPeerViewRequest = (value: unknown): value is PeerViewRequest => request(value);
export const isPeerViewResponse = (value: unknown): value is PeerViewResponse => response(value);

/** See `PeerViewResponse.view`. */
export function peerViewOf(image: MetadataImage, { broker, version }: PeerViewRequest): PeerView | null {
  if (image.version === null || !isNewer(image.version, version)) return null;
  const led = image.topics().flatMap(({ topicId }) => image.partitions(topicId).filter((row) => row.leader === broker));
  return {
    version: image.version,
    isFenced: !image.isAlive(broker),
    leaderEpochs: Object.fromEntries(led.map((row) => [partitionKey(row), row.leaderEpoch])),
  };
}
