import type { ConfigChange } from "#contract/admin-calls.ts";
import type { ConfigMap } from "#contract/config-values.ts";
import type { ConfigAuthor, GroupConfigRow } from "#contract/group-settings.ts";
import { DEAD_LETTER_COPY_KEY, DEAD_LETTER_TOPIC_KEY } from "#contract/keys/dead-letter-keys.ts";

interface Alteration {
  readonly changes: readonly ConfigChange[];
  readonly author?: ConfigAuthor;
}

const hasTopic = (config: ConfigMap): boolean => (config[DEAD_LETTER_TOPIC_KEY] ?? "") !== "";

/** Whether the changes name a dead-letter topic, or enable the copying of records to it. `config` is their result. */
const requestsLetters = (config: ConfigMap, { changes }: Alteration): boolean =>
  hasTopic(config) &&
  changes.some(({ key }) => key === DEAD_LETTER_TOPIC_KEY || (key === DEAD_LETTER_COPY_KEY && config[key] === "true"));

/**
 * The group's row with its new `config`. The client that requests dead letters becomes their author. Otherwise a tenant
 * could enable copying, and have records copied with the permissions of the administrator who named the topic.
 */
export function withDeadLetterAuthor(
  before: GroupConfigRow,
  config: ConfigMap,
  alteration: Alteration,
): GroupConfigRow {
  const { group } = before;
  const deadLetterAuthor = requestsLetters(config, alteration) ? alteration.author : before.deadLetterAuthor;
  return deadLetterAuthor === undefined || !hasTopic(config) ? { group, config } : { group, config, deadLetterAuthor };
}
