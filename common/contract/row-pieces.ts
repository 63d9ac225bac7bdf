import { TidemarkError } from "../base/errors.ts";
import { isObject, list, object } from "../base/shape.ts";
import { type PackedPartitions, packedPartitions, packPartitions, unpackPartitions } from "./packed-partitions.ts";
import { topicRow } from "./row-shapes.ts";
import type { MetadataRows, PartitionRow, TopicRow } from "./rows.ts";

/**
 * Topics and partitions travel ahead of the message that they belong to, a thousand in each line, so that neither side
 * encodes or parses megabytes at once (docs/adr/0031). They count only when that message has come.
 */
export interface Piece {
  readonly type: "piece";
  readonly topics: readonly TopicRow[];
  readonly partitions: PackedPartitions;
}

const PIECE_ROWS_MAX = 1000;
/** More than any cluster has. */
const MESSAGE_ROWS_MAX = 1_000_000;

const pieceShape = object({ topics: list(topicRow), partitions: packedPartitions });

export function* piecesOf({ topics, partitions }: MetadataRows): Generator<Piece> {
  for (let from = 0; from < Math.max(topics.length, partitions.length); from += PIECE_ROWS_MAX) {
    const to = from + PIECE_ROWS_MAX;
    yield { type: "piece", topics: topics.slice(from, to), partitions: packPartitions(partitions.slice(from, to)) };
  }
}

/** What is left for the message itself. */
export const withoutPieces = (rows: MetadataRows): MetadataRows => ({ ...rows, topics: [], partitions: [] });

/** The lines of a message with rows. */
export function* inRowPieces(message: { readonly rows: MetadataRows }): Generator<object> {
  yield* piecesOf(message.rows);
  yield { ...message, rows: withoutPieces(message.rows) };
}

/** Puts the pieces of one stream or file back into their messages. */
export class PieceJoiner {
  #topics: TopicRow[] = [];
  #partitions: PartitionRow[] = [];

  /**
   * The messages among these values, each whole.
   * @param parse  checks what is no piece. A null of it is passed on.
   * @throws TidemarkError PEER_MALFORMED
   */
  push<Message extends object | null>(values: readonly unknown[], parse: (value: unknown) => Message): Message[] {
    const messages: Message[] = [];
    for (const value of values) {
      if (isObject(value) && value["type"] === "piece") this.#gather(value);
      else messages.push(this.#joined(parse(value)));
    }
    return messages;
  }

  #gather(value: unknown): void {
    if (!pieceShape(value)) throw malformed("is malformed");
    const { topics, partitions } = value as Piece;
    for (const row of topics) this.#topics.push(row);
    for (const row of unpackPartitions(partitions)) this.#partitions.push(row);
    if (this.#topics.length + this.#partitions.length > MESSAGE_ROWS_MAX) throw malformed("exceeds the size limit");
  }

  #joined<Message extends object | null>(message: Message): Message {
    const [topics, partitions] = [this.#topics, this.#partitions];
    if (topics.length + partitions.length === 0) return message;
    [this.#topics, this.#partitions] = [[], []];
    if (message === null) return message;
    const field = "snapshot" in message ? "snapshot" : "rows";
    const rest = (message as Record<string, unknown>)[field];
    if (!isObject(rest)) throw malformed("is not followed by a snapshot or an update");
    return { ...message, [field]: { ...rest, topics, partitions } };
  }
}

const malformed = (how: string): TidemarkError => new TidemarkError("PEER_MALFORMED", `received metadata that ${how}`);
