import type { InFlightRequest } from "./in-flight-request.ts";

/** Up to this many sent responses may remain in the array before it is copied without them. */
const LEFT_MAX = 64;

/** The responses of one connection. They are sent in request order, regardless of which is ready first. */
export class ResponseQueue {
  /** The entries before `#first` have been sent. */
  #answers: InFlightRequest[] = [];
  #first = 0;
  /** Bytes of the requests whose responses are in the queue. */
  requestBytes = 0;
  /** Bytes of responses that are ready and not sent. */
  readyBytes = 0;

  get length(): number {
    return this.#answers.length - this.#first;
  }

  /** The next response to send. */
  get next(): InFlightRequest | undefined {
    return this.#answers[this.#first];
  }

  /** The unsent responses, in order. */
  all(): InFlightRequest[] {
    return this.#answers.slice(this.#first);
  }

  add(answer: InFlightRequest): void {
    this.#answers.push(answer);
    this.requestBytes += answer.requestBytes;
  }

  /** Keeps and counts the bytes of a response that has become ready. */
  countReady(answer: InFlightRequest): void {
    answer.keepChunks(answer !== this.next);
    for (const chunk of answer.chunks) this.readyBytes += chunk.length;
  }

  /** Removes and returns the next response; null while its handler has not responded. */
  takeReady(): InFlightRequest | null {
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

  /** The client has disconnected: nothing more is sent. */
  abandonAll(): void {
    const open = this.all();
    this.#answers = [];
    this.#first = 0;
    for (const answer of open) answer.abandon();
  }

  #compact(): void {
    if (this.length === 0) this.#answers = [];
    else if (this.#first < LEFT_MAX) return;
    else this.#answers = this.#answers.slice(this.#first);
    this.#first = 0;
  }
}
