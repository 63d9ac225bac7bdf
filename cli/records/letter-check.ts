import { topicIdText } from "#base/topic-id-text.ts";
import { deadLetterIn } from "../../client/consumer/dead-letter.ts";
import type { ReadRecord } from "../../client/consumer/read-record.ts";
import { counted } from "../terminal/units.ts";
import type { TargetTopic } from "./target-topic.ts";

const NOT_COPIED = "a key and a value; their group may not set errors.deadletterqueue.copy.record.enable";

const lettersText = (count: number): string => counted(count, "dead letter");

/** Checks the dead letters that a copy replays to their source topic. A copy to another topic only moves letters. */
export class LetterCheck {
  readonly #target: TargetTopic;
  /** The numbers of letters, by what they lack: their dropped contents, or something else. */
  readonly #emptied = new Map<string, number>();
  readonly #incomplete = new Map<string, number>();
  /** The number of letters whose source topic had another id than the target. */
  #orphaned = 0;

  constructor(target: TargetTopic) {
    this.#target = target;
  }

  add(record: ReadRecord): void {
    const { name, id } = this.#target;
    // A letter in its own source topic has been replayed already.
    const letter = record.topic === name ? null : deadLetterIn(record);
    if (letter?.topic !== name) return;
    if (letter.topicId !== null && letter.topicId !== topicIdText(id)) this.#orphaned++;
    const isEmpty = record.key === null && record.value === null;
    const lacks = letter.omission?.text ?? (isEmpty ? NOT_COPIED : null);
    if (lacks === null) return;
    const counts = isEmpty && letter.omission?.lacksKeyAndValue === true ? this.#emptied : this.#incomplete;
    counts.set(lacks, (counts.get(lacks) ?? 0) + 1);
  }

  *errors(): Generator<string> {
    for (const [lacks, count] of this.#emptied) yield `the selection has ${lettersText(count)} without ${lacks}`;
    if (this.#emptied.size === 0) return;
    const remedy = "exclude those dead letters with --filter 'key != null || value != null'";
    yield `topic ${this.#target.name} would get empty records; ${remedy}`;
  }

  *warnings(): Generator<string> {
    for (const [lacks, count] of this.#incomplete) yield `the selection has ${lettersText(count)} without ${lacks}`;
    if (this.#orphaned === 0) return;
    const cause = `topic ${this.#target.name} has another id now, as after it is re-created, restored or mirrored`;
    yield `the source of ${lettersText(this.#orphaned)} is gone: ${cause}; their offsets may belong to other records`;
  }
}
