import type { ConfigKeyDrafts } from "../config-key.ts";

/* The keys of share groups' dead-letter topics (KIP-1191). */

export const DEAD_LETTER_TOPIC_KEY = "errors.deadletterqueue.topic.name";
export const DEAD_LETTER_COPY_KEY = "errors.deadletterqueue.copy.record.enable";
export const DEAD_LETTER_ENABLE_KEY = "errors.deadletterqueue.group.enable";
export const DEAD_LETTER_PREFIX_KEY = "errors.deadletterqueue.topic.name.prefix";
export const DEAD_LETTER_CREATE_KEY = "errors.deadletterqueue.auto.create.topics.enable";

export const deadLetterGroupKeys: ConfigKeyDrafts = {
  [DEAD_LETTER_TOPIC_KEY]: {
    type: "string",
    defaultValue: "",
    forbiddenPrefix: "__",
    doc:
      "The topic that gets a dead letter for each record that a share group rejects or that reaches the delivery " +
      "count limit. Empty: none. Brokers write with the permissions of the principal who set this key.",
  },
  [DEAD_LETTER_COPY_KEY]: {
    type: "boolean",
    defaultValue: "false",
    doc:
      "Whether dead letters have the record's key, value and headers. The principal who enables it " +
      `replaces the one who set ${DEAD_LETTER_TOPIC_KEY}.`,
  },
};

export const deadLetterTopicKeys: ConfigKeyDrafts = {
  [DEAD_LETTER_ENABLE_KEY]: {
    type: "boolean",
    defaultValue: "false",
    doc: "Whether share groups may use the topic as their dead-letter topic.",
  },
};

export const deadLetterBrokerKeys: ConfigKeyDrafts = {
  [DEAD_LETTER_CREATE_KEY]: {
    type: "boolean",
    defaultValue: "false",
    update: "clusterWide",
    doc: "Whether brokers create a share group's missing dead-letter topic. The principal who named it needs Create.",
  },
  [DEAD_LETTER_PREFIX_KEY]: {
    type: "string",
    defaultValue: "dlq.",
    update: "clusterWide",
    doc: "Required prefix of the names of dead-letter topics. Empty: any name.",
  },
};
