import { nodeClock } from "#adapters/node-clock.ts";
import type { Timer } from "#base/clock.ts";
import { reasonOf } from "../../../client/errors.ts";
import type { ConsoleOptions } from "../options.ts";
import type { ConsoleScope } from "../route.ts";
import { ClusterPoller } from "./cluster-poller.ts";
import { SampledHistory } from "./sampled-history.ts";

/** Records history with the console's own credentials, whether or not a page is open. */
class Sampler {
  readonly history = new SampledHistory();
  readonly #options: ConsoleOptions;
  #poller: ClusterPoller | null = null;
  #timer: Timer | null = null;
  #isFailing = false;

  constructor(options: ConsoleOptions) {
    this.#options = options;
  }

  start(): void {
    const { access, sampler } = this.#options;
    if (sampler === null || this.#poller !== null) return;
    const { brokers, dial } = access;
    this.#poller = new ClusterPoller(() => ({ brokers, dial, security: sampler() }), brokers, nodeClock);
    void this.#sample(this.#poller);
  }

  async #sample(poller: ClusterPoller): Promise<void> {
    const { logger } = this.#options;
    try {
      await poller.pollMetadata(() => Promise.resolve(null));
      if (await poller.measure()) {
        this.history.add({ topics: poller.topicStates(), lags: poller.groups.lags() }, nodeClock.now());
      }
      if (this.#isFailing) logger.info("history sampling resumed");
      this.#isFailing = false;
    } catch (error) {
      if (this.#poller !== poller) return;
      if (!this.#isFailing) logger.warn("history sampling failed; retrying", { reason: reasonOf(error) });
      this.#isFailing = true;
    }
    if (this.#poller === poller)
      this.#timer = nodeClock.after(this.history.intervalMs, () => void this.#sample(poller));
  }

  close(): void {
    this.#timer?.cancel();
    this.#poller?.disconnect();
    this.#poller = null;
  }
}

const createSampler = ({ options }: ConsoleScope): Sampler => new Sampler(options);

/** Samples until the scope is closed. Does nothing without `options.sampler`. */
export function startSampling(scope: ConsoleScope): void {
  scope.instance(createSampler).start();
}

/** Empty without `options.sampler`. */
export const sampledHistoryOf = (scope: ConsoleScope): SampledHistory => scope.instance(createSampler).history;
