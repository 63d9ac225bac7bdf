import { expect, test } from "@jest/globals";
import type { PartitionRow } from "#contract/rows.ts";
import type { BrokerRecord } from "../../../controller/machine/state.ts";
import type { Ack } from "../clients/producer.ts";
import { DemotionElections } from "./demotion-elections.ts";
import { Facts } from "./facts.ts";
import { handOversLoseNothing } from "./invariant-1-hand-overs-lose-nothing.ts";
import type { ReplicaMirror } from "./replica-mirror.ts";

const DEMOTED_AT_MS = 20_000;
const SLOW_LINKS = { reason: "SlowReplication" };
const [PERMITTED, NEEDED, COULD_FINISH] = [
  null,
  "commits still wait for broker 0",
  "a hand-over to broker 1 could have finished",
];

interface Story {
  readonly row?: { replicas?: number[]; isr?: number[]; minIsr?: number };
  readonly fenced?: number;
  /** Times count from the demotion. */
  readonly electedAtMs?: number;
  /** How far a follower is behind leader 0, which appends one record in each millisecond. */
  lagMs?(atMs: number, follower: number): number;
  stalledMs?(atMs: number): number;
  isBlocked?(atMs: number, follower: number): boolean;
  readonly isRateLimited?: boolean;
}

const rowOf = (fields: object): PartitionRow =>
  ({ leader: 0, leaderEpoch: 0, replicas: [0, 1, 2], isr: [0, 1, 2], removing: [], minIsr: 2, ...fields }) as never;
const brokerOf = (id: number, fields: object = {}) => ({ id, isFenced: false, ...fields }) as BrokerRecord;

function objectionTo({ electedAtMs = 2000, lagMs = () => 700, ...story }: Story): string | null {
  const facts = new Facts(() => 0);
  const partition = facts.partition("topic", 0);
  partition.row = rowOf(story.row ?? {});
  for (const id of [1, 2]) facts.registry.set(id, brokerOf(id, { isFenced: id === story.fenced }));
  const elections = new DemotionElections(facts);
  for (let atMs = -DEMOTED_AT_MS; atMs <= electedAtMs; atMs += 100) {
    facts.registry.set(0, brokerOf(0, atMs >= 0 ? { demotion: SLOW_LINKS } : {}));
    for (const id of [0, 1, 2]) {
      partition.mirrors.set(id, { end: DEMOTED_AT_MS + atMs - (id === 0 ? 0 : lagMs(atMs, id)) } as ReplicaMirror);
    }
    elections.conditions = {
      stalledMs: () => story.stalledMs?.(atMs) ?? 0,
      isBlocked: ({ follower }) => story.isBlocked?.(atMs, follower) === true,
      isRateLimited: () => story.isRateLimited === true,
    };
    elections.poll(DEMOTED_AT_MS + atMs);
  }
  return elections.objection(partition, partition.row);
}

const noProgress = (atMs: number): number => Math.max(0, atMs);
const twoReplicas = { replicas: [0, 1], isr: [0, 1], minIsr: 1 };

test.each<[string, Story, string | null]>([
  ["followers that lag by 700 ms", {}, COULD_FINISH],
  ["followers that lag by 3 s", { lagMs: () => 3000 }, COULD_FINISH],
  [
    "followers that lag by 3 s, if no appends were held for 5 s",
    { lagMs: () => 3000, electedAtMs: 5000 },
    COULD_FINISH,
  ],
  ["followers that lag by 4.5 s", { lagMs: () => 4500, electedAtMs: 5000 }, PERMITTED],
  ["followers that lag by 6 s, before the 5 s have passed", { lagMs: () => 6000 }, PERMITTED],
  ["followers without progress for 2 s", { lagMs: noProgress }, PERMITTED],
  ["followers without progress for 1 s", { lagMs: (atMs) => noProgress(atMs - 1000) }, COULD_FINISH],
  ["only one follower without progress", { lagMs: (atMs, id) => (id === 2 ? noProgress(atMs) : 0) }, COULD_FINISH],
  ["progress only outside the ISR", { row: { isr: [0, 2] }, isBlocked: (_, id) => id === 2 }, PERMITTED],
  ["messages that are blocked for 2 s", { isBlocked: (atMs) => atMs >= 0 }, PERMITTED],
  ["messages that were blocked long ago", { isBlocked: (atMs) => atMs < -9000 }, COULD_FINISH],
  ["two replicas", { row: twoReplicas, lagMs: noProgress }, NEEDED],
  ["a min ISR of three", { row: { minIsr: 3 }, lagMs: noProgress }, NEEDED],
  ["a fenced follower", { fenced: 2, lagMs: noProgress }, NEEDED],
  ["two replicas and a leader that hangs", { row: twoReplicas, stalledMs: noProgress }, PERMITTED],
  ["two replicas and a leader that stalls for 1 s", { row: twoReplicas, stalledMs: () => 1000 }, NEEDED],
  ["two replicas and a hang long ago", { row: twoReplicas, stalledMs: (atMs) => (atMs < -9000 ? 5000 : 0) }, NEEDED],
  [
    "links that the leader's load fills",
    { isRateLimited: true, lagMs: () => 6000 },
    "the load that fills the leader's links moves to the next leader",
  ],
])("judges a forced election with %s", (_, story, expected) => {
  expect(objectionTo(story)).toBe(expected);
});

interface Election {
  readonly demotion: object;
  readonly objection: string | null;
  /** After the election. */
  readonly isr: number[];
  readonly keepsRecord?: boolean;
  readonly fencesLeader?: boolean;
}

const needless = { demotion: SLOW_LINKS, objection: NEEDED, isr: [0, 1, 2] };

test.each<[string, Election, boolean]>([
  ["is needless", needless, true],
  ["is needless, and removes the leader from the ISR", { ...needless, isr: [1, 2] }, true],
  ["is needless, but loses nothing", { ...needless, keepsRecord: true }, false],
  ["is permitted", { ...needless, objection: null }, false],
  ["is in the commit that fences the leader", { ...needless, isr: [1, 2], fencesLeader: true }, false],
  ["was requested with --force", { ...needless, demotion: { reason: "Requested", isForced: true } }, false],
  [
    "is needless, after a request has replaced the automatic demotion",
    { ...needless, demotion: { reason: "Requested", isForced: true, wasAutomatic: true } },
    true,
  ],
  ["was requested without --force", { ...needless, demotion: { reason: "Requested" }, objection: null }, true],
])("invariant 1 judges the acks=1 records of a demotion whose election %s", (_, election, isBroken) => {
  const facts = new Facts(() => 0);
  facts.isVolatile = () => false;
  facts.namesOf = () => () => [7];
  facts.registered.add(0);
  facts.registry.set(0, brokerOf(0, { demotion: election.demotion }));
  const partition = facts.partition("topic", 0);
  partition.row = rowOf({});
  for (const id of election.keepsRecord ? [0, 1] : [0]) partition.mirrors.set(id, { idAt: () => 7 } as never);
  const invariant = handOversLoseNothing(facts, { objection: () => election.objection });
  invariant.acked!(partition, { acks: 1, baseOffset: 0, batch: {} } as Ack);
  const after = rowOf({ leader: 1, leaderEpoch: 1, isr: election.isr });
  invariant.rowCommitted!({ partition, before: partition.row, after, controllerEpoch: 1 });
  if (election.fencesLeader) invariant.brokerCommitted!(brokerOf(0, { isFenced: true }), undefined);
  invariant.commitLanded!(1, 1);
  expect(facts.violation?.invariant).toBe(isBroken ? 1 : undefined);
});
