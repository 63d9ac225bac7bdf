import type { ImageUpdate } from "../../../broker/control/metadata-image.ts";
import { apply, rowsOf } from "../../../controller/machine/apply.ts";
import {
  brokerLost,
  emptyState,
  topicIdOf,
  topicCreated,
  versionAt,
} from "../../../operator/adapters/kubernetes/testing/commits.ts";

/** What the broker that wrote metadata.journal was told: an update of each kind. */
export function storedUpdates(): ImageUpdate[] {
  const made = [...topicCreated(1, 500), ...topicCreated(2, 2)];
  const elected = brokerLost(apply(emptyState(), made, versionAt(1, 1))).slice(0, 3);
  const caughtUp = { ...rowsOf(topicCreated(3, 1)), goneTopics: [topicIdOf(2)] };
  return [
    { kind: "snapshot", version: versionAt(1, 1), writer: "first", rows: rowsOf(made) },
    { kind: "delta", version: versionAt(1, 2), rows: rowsOf(elected) },
    { kind: "catchUp", version: versionAt(2, 5), writer: "second", rows: caughtUp },
  ];
}
