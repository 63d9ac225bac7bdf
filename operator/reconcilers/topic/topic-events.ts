import type { TopicRow } from "#contract/rows.ts";
import type { KubernetesEvent } from "../../ports/kubernetes.ts";
import { configChangesText } from "../../specs/topic-requests.ts";
import { hashOf } from "../../specs/hash.ts";
import type { TopicResource } from "../../specs/custom-resources.ts";
import type { Status } from "../status-writer.ts";
import type { TopicRequest } from "./topic-plan.ts";

const EVENTS = {
  create: { reason: "TopicCreated", message: "The topic was created." },
  own: { reason: "TopicAdopted", message: "The existing topic was adopted by this Topic." },
  grow: { reason: "PartitionsAdded", message: "Partitions were added." },
  delete: { reason: "TopicDeleted", message: "The topic of an earlier Topic of this name was deleted." },
} as const;

/**
 * The Event for a request that the controller has accepted; null if it needs none.
 * @param before  the topic before the request.
 */
export function requestEvent(one: TopicRequest, before: TopicRow | null): KubernetesEvent | null {
  if (one.key === "replicate" || one.key === "bind") return null;
  if (one.key !== "configure") return { type: "Normal", ...EVENTS[one.key] };
  const message = `The topic's configuration was updated: ${configChangesText(one.request, before?.config ?? {})}.`;
  return { type: "Normal", reason: "Configured", message };
}

/** The Events for what `status` reports and the Topic's present status does not. */
export function statusEvents({ status: shown }: TopicResource, { warning, keptConfig }: Status): KubernetesEvent[] {
  const events: KubernetesEvent[] = [];
  if (typeof warning === "string" && warning !== shown?.["warning"]) {
    events.push({ type: "Warning", reason: "DiffersFromSource", message: warning });
  }
  if (keptConfig instanceof Object && hashOf(keptConfig) !== hashOf(shown?.["keptConfig"] ?? {})) {
    const settings = Object.entries(keptConfig).map(([key, value]) => `${key}=${value}`);
    const message =
      `The topic keeps settings that this Topic omits, because they protect records: ${settings.join(", ")}. ` +
      "To change one, set it in spec.config.";
    events.push({ type: "Normal", reason: "ConfigKept", message });
  }
  return events;
}
