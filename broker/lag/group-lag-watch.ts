import { sleep } from "#base/clock.ts";
import type { BrokerContext } from "../context/context.ts";
import { committedPartitions, type CommittingGroup, type GroupLag, lagsOf } from "../groups/group-lag.ts";
import { logBoundsOf } from "../handlers/shared/log-bounds.ts";
import { sharedPartitions, shareLagsOf, shareProgress } from "./share-group-lag.ts";

/** Callers that ask again within this time get the same answer. */
const FRESH_MS = 5000;
/** A look takes no longer: a broker that hangs must not hold up the other metrics. */
const LOOK_MS_MAX = 1500;
/** The lag is measured again and again: a slow leader is skipped this time. */
const BOUNDS_QUERY = { isReadCommitted: true, timeoutMs: 1000 };

/**
 * How far the groups that this broker coordinates are behind. It asks other brokers only when somebody wants to know.
 */
export class GroupLagWatch {
  readonly #broker: BrokerContext;
  #looking: Promise<void> | null = null;
  #lookedAtMs = Number.NEGATIVE_INFINITY;
  /** As of the last look, the greatest lag first. */
  lags: readonly GroupLag[] = [];

  constructor(broker: BrokerContext) {
    this.#broker = broker;
  }

  /**
   * Resolves once `lags` is up to date, or after `LOOK_MS_MAX` with the lags of the last look. Brokers that do not
   * answer are left out.
   */
  async look(): Promise<void> {
    const { clock } = this.#broker;
    if (clock.monotonic() - this.#lookedAtMs < FRESH_MS) return;
    this.#looking ??= this.#look().finally(() => {
      this.#looking = null;
    });
    await Promise.race([this.#looking, sleep(clock, LOOK_MS_MAX)]);
  }

  async #look(): Promise<void> {
    const shared = [...sharedPartitions(this.#broker)];
    const wanted = committedPartitions(this.#groups());
    for (const { topic, partition } of shared) wanted.set(topic, (wanted.get(topic) ?? new Set()).add(partition));
    const bounds = await logBoundsOf(this.#broker, wanted, BOUNDS_QUERY);
    // What was committed or finished while the ends were asked for counts too, so no lag is too great.
    const ofShareGroups = shareLagsOf(await shareProgress(this.#broker, shared), bounds);
    const lags = [...lagsOf(this.#groups(), bounds), ...ofShareGroups];
    this.lags = lags.sort((a, b) => b.records - a.records);
    this.#lookedAtMs = this.#broker.clock.monotonic();
  }

  *#groups(): Generator<CommittingGroup> {
    for (const partition of this.#broker.groups.partitions) {
      for (const id of partition.isLoaded ? partition.ids : []) {
        const offsets = partition.offsets(id);
        if (offsets !== undefined) yield { id, offsets };
      }
    }
  }
}
