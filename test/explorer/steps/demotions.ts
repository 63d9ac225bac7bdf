import type { AutomaticDemotion } from "#contract/demotion.ts";
import { isDemoted } from "../../../controller/machine/state.ts";
import type { Broker, Step, World } from "../world.ts";
import { submitting } from "./moves.ts";

const demotion: AutomaticDemotion = { reason: "SlowDisk", waitMs: 0, peers: [], sinceMs: 0, probationMs: 0 };

/** A verdict may be wrong, so any broker can be demoted or reinstated at any time. moves.ts has the hand-overs. */
export function* demotionSteps(world: World, { id: broker }: Broker): Generator<Step> {
  if (!isDemoted(world.state, broker)) {
    const label = (): string => `the controller demotes broker ${broker}`;
    yield { label, uses: "demotions", run: submitting({ kind: "brokerDegraded", broker, demotion }) };
    return;
  }
  yield {
    label: () => `the controller reinstates broker ${broker}`,
    run: submitting({ kind: "demotionEnded", broker, cause: "demotion-ended" }),
  };
  yield {
    label: () => `the controller removes the demoted broker ${broker} from the ISR`,
    isAutomatic: true,
    run: submitting({ kind: "demotedFollowersFound", broker }),
  };
  yield {
    label: () => `the controller replaces the demoted leader ${broker} without a hand-over`,
    uses: "stuckHandOvers",
    run: submitting({ kind: "demotedLeadersStuck", broker, partitions: [...world.state.partitions.values()].flat() }),
  };
}
