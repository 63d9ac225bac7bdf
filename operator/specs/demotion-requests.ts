import type { Demotion, DemotionRequest } from "#contract/demotion.ts";
import type { BrokerRow } from "#contract/rows.ts";

type Brokers = readonly Pick<BrokerRow, "id" | "demotion">[];

/** Whether `spec.demotedBrokers` started the demotion, or has taken it over. */
export const isManaged = (demotion: Demotion | undefined): boolean =>
  demotion?.reason === "Requested" && demotion.isManaged === true;

/**
 * The requests that make the managed demotions match `spec.demotedBrokers`. Demotions end first, because the controller
 * rejects the demotion of the last available broker.
 */
export function demotionRequests(desired: readonly number[], brokers: Brokers): DemotionRequest[] {
  return brokers
    .filter(({ id, demotion }) => desired.includes(id) !== isManaged(demotion))
    .map(
      ({ id }): DemotionRequest => ({
        kind: "demoteBroker",
        broker: id,
        isDemoted: desired.includes(id),
        isManaged: true,
      }),
    )
    .sort((a, b) => Number(a.isDemoted) - Number(b.isDemoted));
}

export const unregisteredIds = (desired: readonly number[], brokers: Brokers): number[] =>
  desired.filter((broker) => !brokers.some(({ id }) => id === broker));
