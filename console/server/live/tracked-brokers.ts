import { addressText } from "#base/address-text.ts";
import { partialSum } from "#base/partial-sum.ts";
import { demotedLines, suspectLines } from "#contract/degraded-advice.ts";
import type { DegradedBrokers } from "#contract/degraded-brokers.ts";
import type { BrokerState } from "../../api/cluster-state.ts";
import { kept, keptList } from "./identity.ts";
import { allPartitions } from "./topic-requests.ts";
import type { TrackedTopics } from "./tracked-topic.ts";

export interface ListedBroker {
  readonly id: number;
  readonly host: string;
  readonly port: number;
  readonly rack: string | null;
  readonly isAlive: boolean;
}

interface BrokerSources {
  /** If a broker is listed twice, the later entry applies. */
  readonly listed: readonly ListedBroker[];
  readonly unreachable: ReadonlySet<number>;
  readonly degraded: DegradedBrokers;
  readonly topics: TrackedTopics;
  /** When the change of a broker's liveness happened; null if that is not known. */
  readonly sinceMs: (id: number, isAlive: boolean, hasChanged: boolean) => number | null;
}

type Degradation = BrokerState["degradation"];

function degradationOf(id: number, { demotedBrokers, suspects }: DegradedBrokers, before: Degradation): Degradation {
  const demoted = demotedBrokers.find(({ broker }) => broker === id);
  if (demoted !== undefined)
    return kept(before, { state: "demoted" as const, lines: keptList(before?.lines, demotedLines(demoted)) });
  const suspect = suspects.find(({ broker }) => broker === id);
  return suspect && kept(before, { state: "suspect" as const, lines: keptList(before?.lines, suspectLines(suspect)) });
}

/** The listed brokers and all that hold replicas, by id. A replica has its leader's size, once it is added. */
export function brokerStates(
  before: readonly BrokerState[],
  { listed, unreachable, degraded, topics, sinceMs }: BrokerSources,
): readonly BrokerState[] {
  const known = new Map(before.map((broker) => [broker.id, broker]));
  const byId = new Map(listed.map((broker) => [broker.id, broker]));
  const sizes = new Map(listed.map(({ id }) => [id, 0]));
  const partial = new Set<number>();
  for (const { replicas, adding, sizeBytes } of allPartitions(topics)) {
    if (sizeBytes === null) for (const id of replicas) partial.add(id);
    for (const id of replicas) sizes.set(id, (sizes.get(id) ?? 0) + (adding.includes(id) ? 0 : (sizeBytes ?? 0)));
  }
  const states = Array.from(sizes, ([id, sizeBytes]) => {
    const [old, now] = [known.get(id), byId.get(id)];
    const isAlive = now?.isAlive ?? false;
    const hasChanged = old?.isAlive !== isAlive;
    const degradation = degradationOf(id, degraded, old?.degradation);
    return kept<BrokerState>(old, {
      id,
      isAlive,
      isUnreachable: isAlive && unreachable.has(id),
      ...(degradation && { degradation }),
      address: now === undefined ? (old?.address ?? null) : addressText(now),
      rack: (now ?? old)?.rack ?? null,
      sinceMs: (hasChanged ? null : old?.sinceMs) ?? sinceMs(id, isAlive, hasChanged),
      sizeBytes: partialSum(sizeBytes, partial.has(id)).value,
      isSizePartial: partial.has(id),
    });
  });
  return keptList(
    before,
    states.sort((a, b) => a.id - b.id),
  );
}
