import Type, { type Static } from "typebox";
import { LISTED_DELETIONS_MAX } from "#contract/resource-owner.ts";
import { matching } from "./cel.ts";
import { closed, onKubernetes, wholeNumber } from "./fields.ts";

export const DEFAULT_TOPIC_DELETION_DELAY = "24h";

export const topicDeletionDelaySchema = Type.String({
  minLength: 1,
  maxLength: 5,
  "x-tidemark-default": DEFAULT_TOPIC_DELETION_DELAY,
  description:
    "How long the topic of a deleted Topic keeps working before it is deleted. A Topic that is applied meanwhile " +
    "adopts the topic with its records. With 0s, the topic is deleted at once.",
  ...matching("^(0|[1-9][0-9]{0,3})[smhd]$", "be 0 to 9999 seconds, minutes, hours or days, such as 30m, 1h or 7d"),
  ...onKubernetes,
});

export const pendingTopicDeletionsSchema = closed(
  {
    count: wholeNumber("Number of topics."),
    topics: Type.Array(
      closed({
        name: Type.String({ maxLength: 249, description: "Name of the topic in Kafka." }),
        resource: Type.String({ maxLength: 317, description: "Namespace and name of the deleted Topic." }),
        deleteAt: Type.String({ format: "date-time", description: "Time at which the topic will be deleted." }),
      }),
      { maxItems: LISTED_DELETIONS_MAX, description: `The ${LISTED_DELETIONS_MAX} topics that are deleted first.` },
    ),
    message: Type.String({ maxLength: 1024, description: "How to keep a topic, and how to delete it at once." }),
  },
  { description: "Topics that will be deleted after spec.topicDeletionDelay. Absent if there are none." },
);

export type PendingTopicDeletions = Static<typeof pendingTopicDeletionsSchema>;
