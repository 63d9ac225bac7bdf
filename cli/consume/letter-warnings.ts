import { deadLetterIn } from "../../client/consumer/dead-letter.ts";
import type { ReadRecord } from "../../client/consumer/read-record.ts";

/** Says why a printed dead letter has no key and no value, once for each reason. */
export class LetterWarnings {
  readonly #reported = new Set<string>();
  readonly #warn: (line: string) => void;

  constructor(warn: (line: string) => void) {
    this.#warn = warn;
  }

  check(record: ReadRecord): void {
    if (record.key !== null || record.value !== null) return;
    const text = deadLetterIn(record)?.omission?.text;
    if (text === undefined || this.#reported.has(text)) return;
    this.#reported.add(text);
    const { topic, partition, offset } = record;
    this.#warn(`dead letters (first at offset ${offset} of ${topic}-${partition}) lack ${text}`);
  }
}
