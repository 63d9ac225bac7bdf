import { type BrokerId, partitionKey } from "#base/ids.ts";
import type { IsrProposal } from "#contract/control.ts";
import type { DecisionQueue } from "../commits/decision-queue.ts";
import type { Session } from "./session.ts";

export interface ProposalLimits {
  /** Proposals in the decision queue. Elections and registrations wait behind at most this many. */
  readonly submittedMax: number;
  /** Further proposals are dropped, and their leaders retry them. */
  readonly waitingMax: number;
}

const LIMITS: ProposalLimits = { submittedMax: 1000, waitingMax: 5000 };

interface Received {
  readonly session: Pick<Session, "isOpen" | "send">;
  readonly broker: BrokerId;
  readonly proposal: IsrProposal;
}

/**
 * Admits ISR proposals to the decision queue. A leader retries a proposal that has no response, so without a limit a
 * backlog would multiply itself. A retry replaces the attempt that still waits here, and keeps its position.
 */
export class IsrProposalQueue {
  readonly #decisions: Pick<DecisionQueue, "submit">;
  readonly #limits: ProposalLimits;
  readonly #waiting = new Map<string, Received>();
  #submitted = 0;

  constructor(decisions: Pick<DecisionQueue, "submit">, limits: ProposalLimits = LIMITS) {
    this.#decisions = decisions;
    this.#limits = limits;
  }

  add(received: Received): void {
    const key = `${received.broker} ${partitionKey(received.proposal)}`;
    if (this.#waiting.size < this.#limits.waitingMax || this.#waiting.has(key)) this.#waiting.set(key, received);
    this.#admit();
  }

  #admit(): void {
    if (this.#submitted >= this.#limits.submittedMax) return;
    for (const [key, received] of this.#waiting) {
      this.#waiting.delete(key);
      // The leader retries on its next session.
      if (received.session.isOpen) this.#submit(received);
      if (this.#submitted >= this.#limits.submittedMax) return;
    }
  }

  #submit({ session, broker, proposal }: Received): void {
    this.#submitted++;
    this.#decisions.submit({ kind: "isrProposed", broker, proposal }, (result) => {
      this.#submitted--;
      // This controller is no longer active.
      if (result === null) return this.#waiting.clear();
      if (result.kind === "isrRefused") {
        const { topicId, partition, leaderEpoch, partitionEpoch, attempt } = proposal;
        const { reason } = result;
        session.send({ type: "isrRefused", topicId, partition, leaderEpoch, partitionEpoch, attempt, reason });
      }
      this.#admit();
    });
  }
}
