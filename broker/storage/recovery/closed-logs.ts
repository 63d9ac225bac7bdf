import { crc32c } from "#base/crc32c.ts";
import { isRefusal } from "#base/errors.ts";
import type { Incarnation, TopicId } from "#base/ids.ts";
import { type Disk, replaceFile } from "#ports/disk.ts";
import { orUnreadable } from "#ports/stored-file.ts";
import { logName, TEMPORARY_SUFFIX } from "../files/file-names.ts";
import { unlessFull } from "../files/unless-full.ts";
import type { LogSummary } from "./log-summary.ts";

export const CLOSED_LOGS_NAME = "closed-logs";
const FORMAT = 1;
const NEWLINE = 10;

export interface SummarizedLog {
  readonly folder: string;
  readonly topicId: TopicId;
  summary(): Promise<LogSummary | null>;
}

interface ClosedLog {
  readonly folder: string;
  readonly topicId: TopicId;
  readonly summary: LogSummary;
}

interface Entry extends ClosedLog {
  /** Of the folder and of each segment; see Disk.changeMark. */
  readonly mark: string;
}

const headerOf = (incarnation: Incarnation, body: Uint8Array): string => `${FORMAT} ${incarnation} ${crc32c(body)}\n`;

/**
 * The summaries of the logs that a clean stop has closed, in one file. The next start reads it in the place of seven
 * files for each partition. It is only a cache: a log without a valid summary is recovered (docs/adr/0008).
 */
export class ClosedLogs {
  readonly #disk: Disk;
  readonly #entries = new Map<string, Entry>();

  constructor(disk: Disk) {
    this.#disk = disk;
  }

  /** Reads what `incarnation` left. A file of another process or format, or a damaged one, says nothing. */
  async load(incarnation: Incarnation): Promise<void> {
    const content = await orUnreadable(this.#disk.readFile(CLOSED_LOGS_NAME), null);
    if (content === null) return;
    const utf8 = new TextDecoder();
    const bodyAt = content.indexOf(NEWLINE) + 1;
    const body = content.subarray(bodyAt);
    if (utf8.decode(content.subarray(0, bodyAt)) !== headerOf(incarnation, body)) return;
    for (const entry of JSON.parse(utf8.decode(body)) as Entry[]) this.#entries.set(entry.folder, entry);
  }

  /** Null when there is no summary of the folder, or somebody has changed the folder since. */
  async get(folder: string): Promise<ClosedLog | null> {
    const entry = this.#entries.get(folder);
    return entry !== undefined && (await this.#markOf(entry)) === entry.mark ? entry : null;
  }

  /** Nothing more may be written in the log's folder. */
  async add(log: SummarizedLog): Promise<void> {
    const summary = await log.summary().catch((error: unknown) => {
      if (!isRefusal(error)) throw error;
      return null;
    });
    if (summary === null) return;
    const { folder, topicId } = log;
    const mark = await this.#markOf({ folder, topicId, summary });
    if (mark !== null) this.#entries.set(folder, { folder, topicId, summary, mark });
  }

  /** Writes what was added, if the disk has room for it. */
  async save(incarnation: Incarnation): Promise<void> {
    if (this.#entries.size === 0) return;
    const body = Buffer.from(JSON.stringify([...this.#entries.values()]));
    const content = Buffer.concat([Buffer.from(headerOf(incarnation, body)), body]);
    const isWritten = await unlessFull(replaceFile(this.#disk, CLOSED_LOGS_NAME, content));
    if (!isWritten) await this.#disk.remove(CLOSED_LOGS_NAME + TEMPORARY_SUFFIX);
  }

  async #markOf({ folder, summary }: ClosedLog): Promise<string | null> {
    const ofFolder = (await this.#disk.changeMark?.(folder)) ?? null;
    if (ofFolder === null) return null;
    const marks = [ofFolder];
    for (const [baseOffset] of summary.segments) {
      const ofSegment = (await this.#disk.changeMark?.(`${folder}/${logName(baseOffset)}`)) ?? null;
      if (ofSegment === null) return null;
      marks.push(ofSegment);
    }
    return marks.join(" ");
  }
}
