import { kafkaErrors } from "#base/error-codes.ts";
import { NO_TOPIC_ID } from "#base/ids.ts";
import { fetch } from "#protocol/apis/01-fetch.ts";
import { metadata } from "#protocol/apis/03-metadata.ts";
import { listGroups } from "#protocol/apis/16-list-groups.ts";
import { decodeResponse, encodeResponse, SIZE_BYTES } from "#protocol/frame.ts";
import { BATCH_HEADER_BYTES, BATCH_MAGIC_END, batchPositions, sizeBytesOf } from "#protocol/records/record-batch.ts";
import type { ResponseFilter } from "../world/client-ports.ts";
import type { SeededRandom } from "../../harness/random.ts";
import type { World } from "./world.ts";

const UNKNOWN_TOPIC = { errorCode: kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION, topicId: NO_TOPIC_ID, partitions: [] };

/** Makes the source respond as Kafka can: without topics and groups after a restart, or with a damaged batch. */
export class ResponseFaults {
  readonly #world: World;
  readonly #random: SeededRandom;
  readonly #untilMs = { emptyListings: 0, damagedBatches: 0 };

  constructor(world: World) {
    this.#world = world;
    this.#random = world.random.split("responses");
  }

  start(): void {
    this.#world.repeatFault(this.#random, 18_000, () => {
      const kind = this.#random.pick(["emptyListings", "damagedBatches"] as const);
      this.#untilMs[kind] = this.#world.nowMs + this.#random.between(500, 7000);
      this.#world.say(`fault ${kind} until ${this.#untilMs[kind]}`);
    });
  }

  readonly filter: ResponseFilter = ({ apiKey, apiVersion: version, correlationId }, response) => {
    const { nowMs, counts } = this.#world;
    const [frame, header] = [response.subarray(SIZE_BYTES), { version, correlationId }];
    if (apiKey === fetch.key && nowMs < this.#untilMs.damagedBatches) {
      const { responses } = decodeResponse(fetch, version, frame).body;
      for (const { records } of responses.flatMap(({ partitions }) => partitions)) if (records) this.#damage(records);
    }
    if (nowMs >= this.#untilMs.emptyListings) return response;
    if (apiKey === listGroups.key) {
      const { body } = decodeResponse(listGroups, version, frame);
      return Buffer.concat(encodeResponse(listGroups, header, { ...body, groups: [] }));
    }
    if (apiKey !== metadata.key) return response;
    counts.emptyListings++;
    const { body } = decodeResponse(metadata, version, frame);
    // Only a listing of all topics has internal and other topics. A topic that the request names gets an error.
    const isListing = new Set(body.topics.map(({ isInternal }) => isInternal)).size > 1;
    const topics = isListing ? [] : body.topics.map((topic) => ({ ...topic, ...UNKNOWN_TOPIC }));
    return Buffer.concat(encodeResponse(metadata, header, { ...body, topics }));
  };

  /** Flips a bit that the CRC detects, mostly in the header, which the mirror reads. */
  #damage(records: Uint8Array): void {
    const [random, positions] = [this.#random, [...batchPositions(records)]];
    if (positions.length === 0 || random.chance(0.5)) return;
    const at = random.pick(positions);
    const endBytes = random.chance(0.7) ? BATCH_HEADER_BYTES : sizeBytesOf(records, at);
    records[at + random.between(BATCH_MAGIC_END, endBytes - 1)]! ^= 1 << random.below(8);
    this.#world.counts.damagedBatches++;
  }
}
