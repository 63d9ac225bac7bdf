import { type Clock, sleep } from "#base/clock.ts";
import type { BrokerId } from "#base/ids.ts";
import { isObject } from "#base/shape.ts";
import type { ControllerAnnouncement } from "#contract/control.ts";
import { ANNOUNCE_PATH } from "#contract/internal-routes.ts";
import type { BrokerRow } from "#contract/rows.ts";
import type { Network } from "#ports/network.ts";
import type { FailureDetector } from "./failure-detector.ts";

/** A controller that takes over has hundreds of TLS handshakes to make. One that it gives up was work in vain. */
const TIMEOUT_MS = 5000;
/** A broker that has answered gets so long to dial before it is told again. */
const DIAL_MS = 1000;

/** Tells brokers where the new controller is. Their answers show who lives, which spares a probe of each. */
export class Announcer {
  readonly #ports: { readonly clock: Clock; readonly network: Network };
  readonly #beingTold = new Set<BrokerId>();

  constructor(ports: { clock: Clock; network: Network }) {
    this.#ports = ports;
  }

  async tell(broker: BrokerRow, announcement: ControllerAnnouncement, detector: FailureDetector): Promise<void> {
    const { id, incarnation, http } = broker;
    if (this.#beingTold.has(id)) return;
    this.#beingTold.add(id);
    const answer = await this.#ports.network.post(http, ANNOUNCE_PATH, announcement, { timeoutMs: TIMEOUT_MS });
    // Another process may have the address by now.
    const hasAnswered = isObject(answer?.body) && answer.body["incarnation"] === incarnation;
    detector.announced({ broker: id, incarnation, hasAnswered });
    if (hasAnswered) await sleep(this.#ports.clock, DIAL_MS);
    this.#beingTold.delete(id);
  }
}
