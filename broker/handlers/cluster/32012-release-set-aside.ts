import { releaseSetAside } from "#protocol/apis/32012-release-set-aside.ts";
import { handler } from "../handler.ts";
import { SUCCESS, withCopy } from "../shared/set-aside-calls.ts";

/*
 * ReleaseSetAside: 0, at the broker that has the copy. Like DeleteRecords, it requires DELETE on the topic.
 */

export const releaseSetAsideHandler = handler(
  releaseSetAside,
  { served: { min: 0, max: 0 } },
  async (request, call, broker) => {
    const outcome = await withCopy({ broker, call, operation: "DELETE" }, request, async (setAside, copy) => {
      await setAside.release(copy);
      return SUCCESS;
    });
    call.answer({ throttleTimeMs: 0, ...outcome });
  },
);
