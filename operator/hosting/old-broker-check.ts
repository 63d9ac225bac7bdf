import type { BrokerId } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { OLDEST_RELEASE } from "../../controller/machine/old-brokers.ts";
import type { ClusterControlOptions } from "../ports/cluster-control.ts";

interface Host {
  readonly logger: Logger;
  foreignBrokers(): ClusterControlOptions["foreignBrokers"];
  /** `refusal` has changed. */
  onChange(): void;
}

const refusalOf = (brokers: readonly BrokerId[]): string =>
  `The operator does not take over this Cluster, because brokers older than ${OLDEST_RELEASE} are running or would ` +
  `start (ids: ${brokers.join(", ")}). Run \`helm rollback RELEASE --namespace NAMESPACE\` now: until then brokers ` +
  "keep serving, but failover is off and a restarted broker does not serve. Then upgrade the operator and all " +
  `brokers to ${OLDEST_RELEASE} first, and remove an old spec.image or brokerImage. See docs/how-to/upgrading.md.`;

/** Delays a takeover while old brokers run: the controller would reject them, and they would all exit. */
export class OldBrokerCheck {
  readonly #host: Host;
  #waiting: { readonly old: readonly BrokerId[]; readonly resolve: () => void } | null = null;
  #refusal: string | null = null;

  constructor(host: Host) {
    this.#host = host;
  }

  /** Why the takeover is declined, and what to do; null if it is not. */
  get refusal(): string | null {
    return this.#refusal;
  }

  /** Resolves once none of the brokers with old rows is among `foreignBrokers`. */
  untilStopped(old: readonly BrokerId[]): Promise<void> {
    return new Promise((resolve) => {
      this.#waiting = { old, resolve };
      this.update();
    });
  }

  /** The refusal for these old brokers; null if none of them is known to be among `foreignBrokers`. */
  refusalFor(old: readonly BrokerId[]): string | null {
    const foreign = this.#host.foreignBrokers();
    const running = foreign === "unknown" ? [] : old.filter((broker) => foreign?.includes(broker));
    return running.length === 0 ? null : refusalOf(running.sort((a, b) => a - b));
  }

  /** Call it when `foreignBrokers` may have changed. */
  update(): void {
    if (this.#waiting === null || this.#host.foreignBrokers() === "unknown") return;
    const refusal = this.refusalFor(this.#waiting.old);
    if (refusal === null) {
      this.#waiting.resolve();
      this.#waiting = null;
    }
    if (refusal === this.#refusal) return;
    this.#refusal = refusal;
    if (refusal !== null) this.#host.logger.error("takeover declined", { reason: refusal });
    this.#host.onChange();
  }
}
