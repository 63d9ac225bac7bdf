import { NO_BROKER, partitionKey } from "#base/ids.ts";
import type { ClusterEventMessage } from "#contract/cluster-events.ts";
import type { Delta, Registered, Snapshot, ToBroker } from "#contract/control.ts";
import { type Piece, PieceJoiner } from "#contract/row-pieces.ts";
import { isNewer, type MetadataRows, type MetadataVersion } from "#contract/rows.ts";
import { MetadataImage } from "../../../broker/control/metadata-image.ts";

type WithRows = Registered | Delta | Snapshot;
/** A message without its rows. */
export type Head =
  | Exclude<ToBroker, WithRows>
  | Pick<Piece | ClusterEventMessage, "type">
  | Omit<Registered, "snapshot">
  | Omit<Delta | Snapshot, "rows">;

/** The rows are the last field of a message, and the fields before them are short. */
const ROWS = /,"(?:rows|snapshot)":/;
const HEAD_BYTES_MAX = 400;
const PIECE = '{"type":"piece"';
const EVENT = '{"type":"clusterEvent"';

/**
 * The metadata of all played brokers of one cluster. Each of them receives every byte, but only the first to get a
 * version reads its rows: real brokers would do that on a hundred machines.
 */
export class SharedImage {
  readonly image = new MetadataImage();
  readonly #offline = new Set<string>();
  /** The latest piece at each position in a message. */
  readonly #pieces: Buffer[] = [];
  readonly #onChange: (rows: MetadataRows) => void;

  constructor(onChange: (rows: MetadataRows) => void) {
    this.#onChange = onChange;
  }

  /** There are so many topics, and each of their partitions has a leader. */
  isLed(topicCount: number): boolean {
    return this.#offline.size === 0 && this.image.topics().length === topicCount;
  }

  /** Reads the lines of one stream, and applies their rows if they are news. */
  reader(): (line: Buffer) => Head {
    const pieces: Buffer[] = [];
    return (line) => {
      const beginning = line.toString("latin1", 0, HEAD_BYTES_MAX);
      if (beginning.startsWith(PIECE)) {
        pieces.push(this.#copyOf(line, pieces.length));
        return { type: "piece" };
      }
      if (beginning.startsWith(EVENT)) return { type: "clusterEvent" };
      const end = beginning.search(ROWS);
      if (end < 0) return JSON.parse(line.toString()) as Head;
      const head = JSON.parse(`${beginning.slice(0, end)}}`) as Head & { version: MetadataVersion };
      const lines = [...pieces.splice(0), line];
      if (isNewer(head.version, this.image.version)) this.#apply(lines);
      return head;
    };
  }

  /** A hundred copies of a snapshot would take a gigabyte. */
  #copyOf(piece: Buffer, position: number): Buffer {
    if (this.#pieces[position]?.equals(piece) !== true) this.#pieces[position] = Buffer.from(piece);
    return this.#pieces[position]!;
  }

  #apply(lines: readonly Buffer[]): void {
    const values = lines.map((line): unknown => JSON.parse(line.toString()));
    for (const message of new PieceJoiner().push(values, (value) => value as WithRows)) {
      const change =
        message.type === "registered"
          ? this.image.apply({ ...message, kind: "catchUp", rows: message.snapshot })
          : this.image.apply({ ...message, kind: message.type });
      for (const row of change.rows.partitions) {
        if (row.leader === NO_BROKER) this.#offline.add(partitionKey(row));
        else if (this.#offline.size > 0) this.#offline.delete(partitionKey(row));
      }
      this.#onChange(change.rows);
    }
  }
}
