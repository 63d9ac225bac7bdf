import Type from "typebox";
import { BROKERS_MAX, closed, count, dateTime } from "./fields.ts";

/** `spec.replicas` does not limit the ids, because a demoted broker must stay demoted while a scale-down drains it. */
export const demotedBrokersSchema = Type.Array(
  Type.Integer({ minimum: 0, maximum: BROKERS_MAX - 1, format: "int32", description: "Id of a broker." }),
  {
    maxItems: BROKERS_MAX,
    description:
      "Brokers to demote, for example for maintenance. A demoted broker keeps replicating, but leads and is in the " +
      "ISR only where a partition needs it. Remove an id to end its demotion.",
    "x-kubernetes-list-type": "set",
  },
);

const text = (maxLength: number, description: string) => Type.Optional(Type.String({ maxLength, description }));

const brokerFields = {
  id: Type.Integer({ minimum: 0, maximum: BROKERS_MAX - 1, format: "int32", description: "Id of the broker." }),
  node: text(253, "Node of the broker's pod."),
  message: text(4096, "Human-readable description, with the evidence."),
};

export const demotedBrokersStatusSchema = Type.Array(
  closed({
    ...brokerFields,
    reason: text(256, "SlowDisk, Pauses, SlowReplication, SessionExpired or Requested."),
    since: dateTime("When the demotion started."),
    affectedPartitions: count("Number of partitions that still have the broker as their leader or in their ISR."),
    progress: text(4096, "The current evidence, and how far the broker's replicas lag. Up to a minute old."),
  }),
  { maxItems: BROKERS_MAX, description: "Brokers that are demoted, automatically or on request. Absent without any." },
);

export const suspectBrokersStatusSchema = Type.Array(
  closed({
    ...brokerFields,
    reason: text(256, "SlowDisk, Pauses, SlowReplication or SessionExpired."),
    obstacle: text(256, "Why the broker is not demoted, such as Disabled or NoSingleCause."),
  }),
  { maxItems: BROKERS_MAX, description: "Brokers that delay commits, but are not demoted. Absent without any." },
);
