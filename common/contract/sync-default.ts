import { type Able, can, SYNCS_BY_DEFAULT } from "./abilities.ts";
import type { ConfigMap } from "./config-values.ts";
import { LONG_MAX } from "./keys/constants.ts";

/*
 * `log.flush.interval.messages` defaults to 1, but a broker of 0.7.0 has Kafka's default. A follower that does not sync
 * cannot join the ISR of a synced partition, so all brokers use Kafka's default while one of them needs it. The
 * controller and the brokers derive that from the brokers' rows, and so agree in every version of the metadata.
 */

export const FLUSH_INTERVAL_KEY = "log.flush.interval.messages";

/** The broker setting that turns syncing off. It is Kafka's default. */
export const UNSYNCED: ConfigMap = { [FLUSH_INTERVAL_KEY]: LONG_MAX };

const OWN_DEFAULTS: ConfigMap = {};

/**
 * `BrokerConfigLayers.defaults` of a cluster. A fenced broker counts, because it may return.
 * @returns the same object for the same defaults.
 */
export const defaultsOf = (brokers: IteratorObject<Able>): ConfigMap =>
  brokers.every((broker) => can(broker, SYNCS_BY_DEFAULT)) ? OWN_DEFAULTS : UNSYNCED;
