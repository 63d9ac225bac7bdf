import { LONG_MAX } from "#contract/keys/constants.ts";

/** The topic setting that turns syncing off. It is Kafka's default. */
export const UNSYNCED_TOPIC = { "flush.messages": LONG_MAX };
