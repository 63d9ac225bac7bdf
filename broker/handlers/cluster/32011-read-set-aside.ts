import { readSetAside } from "#protocol/apis/32011-read-set-aside.ts";
import { handler } from "../handler.ts";
import { NO_COPY, SUCCESS, withCopy } from "../shared/set-aside-calls.ts";

/*
 * ReadSetAside: 0, at the broker that has the copy. Like Fetch, it requires READ on the topic.
 */

export const readSetAsideHandler = handler(
  readSetAside,
  { served: { min: 0, max: 0 } },
  async (request, call, broker) => {
    const result = await withCopy({ broker, call, operation: "READ" }, request, async (setAside, copy) => {
      const page = await setAside.read(copy, request.cursor);
      return page === null ? NO_COPY : { ...SUCCESS, ...page };
    });
    call.answer({ throttleTimeMs: 0, records: new Uint8Array(), next: null, ...result });
  },
);
