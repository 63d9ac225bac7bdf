import { sleep } from "#base/clock.ts";
import type { BrokerContext } from "../context/context.ts";
import { logBoundsOf } from "../handlers/shared/log-bounds.ts";
import type { GroupLag } from "../http/group-metrics.ts";
import { lagQueriesOf, lagsOf, type TopicPositions } from "./group-lag.ts";
import { sharedPartitions, sharePositions, shareProgress } from "./share-group-lag.ts";

/** Callers that ask again within this time get the same answer. */
const FRESH_MS = 5000;
/** A look takes no longer: a broker that hangs must not hold up the other metrics. */
const LOOK_MS_MAX = 1500;
/** While a look takes longer than this, the lags of the previous one are not reported. */
const STALE_MS = 30_000;
/** The lag is measured again and again: a slow leader is skipped this time. */
const BOUNDS_TIMEOUT_MS = 1000;

/**
 * The lag of the groups that this broker coordinates. It queries other brokers only when the lag is requested.
 */
export class GroupLagWatch {
  readonly #broker: BrokerContext;
  #looking: Promise<void> | null = null;
  #startedAtMs = 0;
  #lookedAtMs = Number.NEGATIVE_INFINITY;
  /** As of the last look, the greatest lag first. */
  lags: readonly GroupLag[] = [];

  constructor(broker: BrokerContext) {
    this.#broker = broker;
  }

  /**
   * Resolves once `lags` is up to date, or after `LOOK_MS_MAX` with the lags of the last look. The lag is
   * unknown in the partitions of a broker that does not respond.
   */
  async look(): Promise<void> {
    const { clock } = this.#broker;
    if (clock.monotonic() - this.#lookedAtMs < FRESH_MS) return;
    this.#looking ??= this.#look().finally(() => {
      this.#looking = null;
    });
    await Promise.race([this.#looking, sleep(clock, LOOK_MS_MAX)]);
    if (this.#looking !== null && clock.monotonic() - this.#startedAtMs > STALE_MS) this.lags = [];
  }

  async #look(): Promise<void> {
    this.#startedAtMs = this.#broker.clock.monotonic();
    const shared = [...sharedPartitions(this.#broker)];
    const queries = lagQueriesOf(this.#committed(), shared);
    const bounds = await logBoundsOf(this.#broker, queries, BOUNDS_TIMEOUT_MS);
    // What was committed or finished while the ends were asked for counts too, so no lag is too great.
    const progress = await shareProgress(this.#broker, shared);
    this.lags = lagsOf([...this.#committed(), ...sharePositions(progress, bounds)], bounds);
    this.#lookedAtMs = this.#broker.clock.monotonic();
  }

  *#committed(): Generator<TopicPositions> {
    for (const partition of this.#broker.groups.partitions) {
      for (const group of partition.isLoaded ? partition.ids : []) {
        const offsets = partition.offsets(group);
        if (offsets === undefined) continue;
        for (const topic of offsets.topics()) {
          // The offsets of a deleted topic are removed a little later.
          if (this.#broker.image.topicByName(topic) !== undefined) yield { group, topic, positions: offsets.of(topic) };
        }
      }
    }
  }
}
