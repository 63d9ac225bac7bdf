import { kafkaErrors } from "#base/error-codes.ts";
import { forcingOf, type RequestedDemotion } from "#contract/demotion.ts";
import type { Change } from "../changes.ts";
import { type Decision, decided } from "../decision.ts";
import { demotionChange } from "../demotion/demoted-brokers.ts";
import type { Event } from "../events.ts";
import { isAvailable, type State } from "../state.ts";

const accepted = (...changes: Change[]): Decision =>
  decided(changes, {
    kind: "admin",
    response: { kind: "demoteBroker", errorCode: kafkaErrors.NONE, errorMessage: null },
  });

const rejected = (errorCode: number, errorMessage: string): Decision =>
  decided([], { kind: "admin", response: { kind: "demoteBroker", errorCode, errorMessage } });

/** Starts or ends a demotion. This only changes the broker's row; `DemotedReplicas` then moves its leaders. */
export function decideDemotionRequested(state: State, event: Extract<Event, { kind: "demotionRequested" }>): Decision {
  const { broker, isDemoted, isForced = false, isManaged = false } = event.request;
  const record = state.brokers.get(broker);
  if (record === undefined) {
    return rejected(kafkaErrors.BROKER_ID_NOT_REGISTERED, `Broker ${broker} is not registered.`);
  }
  const previous = record.demotion?.reason === "Requested" ? record.demotion : undefined;
  if (!isDemoted) {
    if (previous?.isManaged === true && !isManaged) {
      const message = `The Cluster resource demotes broker ${broker}. Remove the broker from spec.demotedBrokers.`;
      return rejected(kafkaErrors.POLICY_VIOLATION, message);
    }
    return record.demotion === undefined ? accepted() : accepted(demotionChange(record, undefined));
  }
  const hasOtherBroker = state.brokers.keys().some((id) => id !== broker && isAvailable(state, id));
  if (record.demotion === undefined && !hasOtherBroker) {
    const message = `No other broker can take over from broker ${broker}. Start a broker, or end another demotion.`;
    return rejected(kafkaErrors.INVALID_REQUEST, message);
  }
  // A request must not weaken the demotion that it replaces.
  const inherited = record.demotion === undefined ? "never" : forcingOf(record.demotion);
  const forcing = isForced ? "always" : inherited;
  const demotion: RequestedDemotion = {
    reason: "Requested",
    sinceMs: record.demotion?.sinceMs ?? event.nowMs,
    ...(forcing !== "never" && { isForced: true }),
    ...(forcing === "ifNeeded" && { wasAutomatic: true }),
    ...((isManaged || previous?.isManaged === true) && { isManaged: true }),
  };
  const isUnchanged = previous !== undefined && forcing === inherited && previous.isManaged === demotion.isManaged;
  return isUnchanged ? accepted() : accepted(demotionChange(record, demotion));
}
