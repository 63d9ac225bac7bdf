import type { Logger } from "#base/logging.ts";
import { lossOf } from "#contract/known-loss.ts";
import type { CheckConflict, ConflictChecked } from "#contract/log-conflict.ts";
import type { ControllerLink } from "../cluster-view.ts";
import { conflictVerdict } from "./conflict-verdict.ts";
import { hasFollowed } from "../leader/progress.ts";
import type { Replica } from "../replica.ts";

/** The leaders' part in log conflicts: each checks a follower's report, and resigns if the follower's log wins. */
export class LogConflicts {
  readonly #host: { readonly controller: ControllerLink; readonly logger: Logger };
  readonly #resigned = new Map<Replica, ConflictChecked>();

  constructor(host: { readonly controller: ControllerLink; readonly logger: Logger }) {
    this.#host = host;
  }

  /** The leader resigns in the same turn as it checks its log, so it commits nothing after its verdict. */
  check(replica: Replica | undefined, { conflict }: CheckConflict): void {
    const leadership = replica?.leadership;
    const progress = leadership?.progressOf(conflict.follower);
    if (replica === undefined || leadership?.epoch !== conflict.leaderEpoch || progress === undefined) return;
    const { topic, partition, log, highWatermark } = replica;
    const { completeFromEpoch } = replica.completeness;
    const { lossyEpoch } = lossOf(replica.row);
    const followers = replica.row.replicas.filter((broker) => {
      const other = leadership.progressOf(broker);
      return other !== undefined && hasFollowed(other);
    });
    const offsets = { logStart: replica.start.propagated, highWatermark, epochStart: leadership.epochStart };
    const verdict = conflictVerdict(
      {
        log,
        damaged: log.damage.ranges,
        ...offsets,
        completeFromEpoch,
        lossyEpoch,
        hasFollowed: hasFollowed(progress),
      },
      conflict,
    );
    if (verdict === null) return;
    const answer: ConflictChecked = { type: "conflictChecked", conflict, verdict, followers };
    if (verdict === "resigned") {
      const { follower, from } = conflict;
      this.#host.logger.warn("leader resigned: a follower has records that this log lacks", {
        topic,
        partition,
        follower,
        from,
      });
      replica.lifecycle.apply("resign");
      this.#forgetDecided();
      this.#resigned.set(replica, answer);
    }
    this.#host.controller.send(answer);
  }

  /** The rows of the new session are applied, so they show every resignation that a controller has acted on. */
  onSession(): void {
    this.#forgetDecided();
    for (const answer of this.#resigned.values()) this.#host.controller.send(answer);
  }

  #forgetDecided(): void {
    for (const replica of this.#resigned.keys()) if (replica.state !== "resigned") this.#resigned.delete(replica);
  }
}
