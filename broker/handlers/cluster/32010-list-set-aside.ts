import { listSetAside } from "#protocol/apis/32010-list-set-aside.ts";
import { handler } from "../handler.ts";
import { isAllowedOnCluster } from "../shared/cluster-authorization.ts";
import { topicOf } from "../shared/set-aside-calls.ts";

/*
 * ListSetAside: 0, at each broker for its own disk.
 *
 * Behaviour: omits topics that the client may not describe. Copies of unknown topics require DESCRIBE on the cluster.
 */

export const listSetAsideHandler = handler(listSetAside, { served: { min: 0, max: 0 } }, (request, call, broker) => {
  const { setAside, image } = broker;
  const copies = setAside?.copies.flatMap((copy) => {
    const topic = topicOf(copy, broker);
    if (topic !== (request.topic ?? topic)) return [];
    const isKnown = image.topic(copy.topicId) !== undefined;
    const isVisible = isKnown ? call.sees("DESCRIBE", "TOPIC", topic) : isAllowedOnCluster(call, "DESCRIBE");
    return isVisible ? [{ ...copy, topic, expiresAtMs: setAside.expiresAtMs(copy) ?? -1 }] : [];
  });
  call.answer({ throttleTimeMs: 0, copies: copies ?? [] });
});
