import { LastFetch } from "../../../broker/fetch-sessions/last-fetch.ts";

export * from "../../../broker/fetch-sessions/last-fetch.ts";

const { responsesFor } = LastFetch.prototype;
const previous = new WeakMap<LastFetch, LastFetch["answers"]>();

LastFetch.prototype.responsesFor = function (this: LastFetch, request) {
  const [answers, before = []] = [this.answers, previous.get(this)];
  previous.set(this, [...answers]);
  for (const [at, answer] of answers.entries()) {
    const { highWatermark } = before[at] ?? answer;
    if (this.isIdleAt(at)) answers[at] = { ...answer, highWatermark };
  }
  return responsesFor.call(this, request);
};
