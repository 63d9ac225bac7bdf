import type { Decision } from "../decision.ts";
import type { Event } from "../events.ts";
import { advanceMirrors, annotateMirrors, failMirrors, promoteMirrors } from "../mirror/mirror-states.ts";
import { mirrorAcls } from "../mirror/mirrored-acls.ts";
import { mirrorTopics } from "../mirror/mirrored-topics.ts";
import type { State } from "../state.ts";

export function decideMirrorAlterRequested(
  state: State,
  event: Extract<Event, { kind: "mirrorAlterRequested" }>,
): Decision {
  const { change } = event;
  switch (change.kind) {
    case "mirrorTopics":
      return mirrorTopics(state, change.topics, event);
    case "advanceMirrors":
      return advanceMirrors(state, change);
    case "annotateMirrors":
      return annotateMirrors(state, change);
    case "failMirrors":
      return failMirrors(state, change);
    case "promoteMirrors":
      return promoteMirrors(state, change);
    case "mirrorAcls":
      return mirrorAcls(state, change, event);
  }
}
