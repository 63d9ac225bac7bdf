import type { ConfigKey, ConfigKeyDrafts } from "./config-key.ts";
import { classicGroupKeys } from "./keys/classic-group-keys.ts";
import { cleanerKeys } from "./keys/cleaner-keys.ts";
import { clientKeys } from "./keys/client-keys.ts";
import { deadLetterBrokerKeys, deadLetterGroupKeys } from "./keys/dead-letter-keys.ts";
import { brokerKeysOfGroups, groupKeys } from "./keys/group-keys.ts";
import { httpKeys } from "./keys/http-keys.ts";
import { replicationKeys } from "./keys/replication-keys.ts";
import { scrubKeys } from "./keys/scrub-keys.ts";
import { securityKeys } from "./keys/security-keys.ts";
import { storageKeys } from "./keys/storage-keys.ts";
import { tieringBrokerKeys } from "./keys/tiering-keys.ts";
import { topicDefaultKeys } from "./keys/topic-default-keys.ts";
import { topicKeys } from "./keys/topic-keys.ts";
import { transactionKeys } from "./keys/transaction-keys.ts";

/*
 * The tables of all supported configuration keys, built from the definitions in keys/. Any other key is rejected by
 * name. Topics support all of Kafka's keys, brokers a subset. Keys without an effect are marked as hints. Names, types
 * and defaults are Kafka's; docs/reference/configuration.md lists the differences.
 */

/** Fills in the optional fields of each key, and sorts the keys by name. */
function table(drafts: ConfigKeyDrafts): ReadonlyMap<string, ConfigKey> {
  const entries = Object.entries(drafts).map(([name, { update, synonyms, ...rest }]): [string, ConfigKey] => [
    name,
    {
      ...rest,
      name,
      update: update ?? "readOnly",
      synonyms: (synonyms ?? []).map((synonym) =>
        typeof synonym === "string" ? { key: synonym, factor: 1 } : { key: synonym[0], factor: synonym[1] },
      ),
    },
  ]);
  return new Map(entries.sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** Topic keys, by name. */
export const topicConfigKeys: ReadonlyMap<string, ConfigKey> = table(topicKeys);

/** Keys of individual consumer groups (KIP-848) and share groups, by name. */
export const groupConfigKeys: ReadonlyMap<string, ConfigKey> = table({ ...groupKeys, ...deadLetterGroupKeys });

/** Broker keys, by name. */
export const brokerConfigKeys: ReadonlyMap<string, ConfigKey> = table({
  ...brokerKeysOfGroups,
  ...classicGroupKeys,
  ...cleanerKeys,
  ...clientKeys,
  ...deadLetterBrokerKeys,
  ...httpKeys,
  ...replicationKeys,
  ...scrubKeys,
  ...securityKeys,
  ...storageKeys,
  ...tieringBrokerKeys,
  ...topicDefaultKeys,
  ...transactionKeys,
});
