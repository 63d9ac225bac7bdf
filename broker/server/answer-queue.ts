import type { Answer } from "./answer.ts";

/** So many answers may have left before the queue is copied without them. */
const LEFT_MAX = 64;

/** The answers of one connection. They leave in the order of the requests, whichever is ready first. */
export class AnswerQueue {
  /** Those before `#first` have left. */
  #answers: Answer[] = [];
  #first = 0;
  /** Bytes of the requests whose answers are in the queue. */
  requestBytes = 0;
  /** Bytes of ready answers that have not left. */
  readyBytes = 0;

  get length(): number {
    return this.#answers.length - this.#first;
  }

  /** The answer whose turn it is. */
  get next(): Answer | undefined {
    return this.#answers[this.#first];
  }

  /** The answers that have not left, in their order. */
  all(): Answer[] {
    return this.#answers.slice(this.#first);
  }

  add(answer: Answer): void {
    this.#answers.push(answer);
    this.requestBytes += answer.requestBytes;
  }

  /** Counts the bytes of an answer that has become ready. */
  countReady(answer: Answer): void {
    for (const chunk of answer.chunks) this.readyBytes += chunk.length;
  }

  /** Takes out the answer whose turn it is; null while its handler has not answered. */
  takeReady(): Answer | null {
    const answer = this.next;
    if (answer === undefined || answer.state === "waiting") {
      this.#compact();
      return null;
    }
    this.#first++;
    this.requestBytes -= answer.requestBytes;
    for (const chunk of answer.chunks) this.readyBytes -= chunk.length;
    return answer;
  }

  /** The client has gone: nothing will leave. */
  abandonAll(): void {
    const open = this.all();
    this.#answers = [];
    this.#first = 0;
    for (const answer of open) answer.abandon();
  }

  #compact(): void {
    if (this.length === 0) this.#answers.length = 0;
    else if (this.#first < LEFT_MAX) return;
    else this.#answers = this.#answers.slice(this.#first);
    this.#first = 0;
  }
}
