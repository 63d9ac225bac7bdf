/* A run saves only its rounds. All figures, and the rounds that are still missing, are derived from them. */
import { summarise } from "../../test/harness/measurement/statistics.ts";
import type { RunDescription } from "../report/run.ts";
import type { Delivery } from "./delivery.ts";
import type { ClientName } from "./driver-build.ts";

export const SYSTEMS = ["tidemark", "base", "kafka"] as const;
export type Product = (typeof SYSTEMS)[number];
/** `synced`: the topic is synced. `no-wal`: the same without a WAL. `mixed`: it is unsynced, beside a synced topic. */
type Variant = "synced" | "no-wal" | "mixed";
export type SystemName = Product | `${Product}-${Variant}`;

export const SYSTEM_NAMES: readonly SystemName[] = SYSTEMS.flatMap((product): SystemName[] => [
  product,
  `${product}-synced`,
  ...(product === "tidemark" ? (["tidemark-no-wal"] as const) : []),
  `${product}-mixed`,
]);

export const productOf = (system: SystemName): Product => system.split("-")[0] as Product;

export const variantOf = (system: SystemName): Variant | undefined => /-(.*)/.exec(system)?.[1] as Variant | undefined;

/** What a published result must have. */
export const METHOD = {
  brokers: [3, 1],
  clients: ["franz-go"],
  p99MaxMs: 100,
  rates: [1000, 10_000],
  rounds: 3,
  seconds: 8,
  /** A confirmation lasts this many windows, and so includes the background sync after 30 s. */
  confirmationFactor: 4,
} as const;

export interface Subject {
  readonly system: SystemName;
  readonly brokers: number;
  readonly client: ClientName;
}

/** Shares of one CPU, from 0 to 1. */
export interface CpuUse {
  readonly broker: number;
  readonly client: number;
  readonly brokerIdle: number;
  readonly clientIdle: number;
  /** The higher one of the two CPUs. */
  readonly steal: number;
  readonly foreign: number;
  /** The clusters that are not being measured. */
  readonly parked: number;
  /** The part of `broker` that Kafka's JIT compilers have used. */
  readonly jit: number;
}

/** Per second, as the mean of the brokers' volumes. */
export interface DiskUse {
  readonly writes: number;
  readonly bytes: number;
  /** The number of brokers that had a WAL at the end of the window. */
  readonly wals: number;
}

export interface Round extends Subject, Delivery {
  readonly purpose: "overload" | "search" | "confirmation" | "latency";
  readonly rate: number;
  readonly cpu: CpuUse;
  /** Only on limited volumes. */
  readonly disk?: DiskUse;
  /** The highest of the brokers' means. Kafka has none. */
  readonly eventLoopDelayMs?: number;
  /** Only in a run with a limit for p99. */
  readonly isTooSlow?: boolean;
  /** True if the last attempt was disturbed too. */
  readonly isDisturbed: boolean;
  /** True after a shortened warm-up, or with another window, disk or partition count than the method's. */
  readonly isTrial: boolean;
}

export interface Result extends RunDescription {
  /** The highest rate must have a p99 below this. Undefined if any latency passes. */
  readonly p99MaxMs?: number | undefined;
  /** Of the disk that the brokers share. */
  readonly fsyncMs?: number;
  readonly rounds: Round[];
  /** The disturbed attempts that were repeated. */
  readonly discarded: Round[];
}

export const roundsOf = ({ rounds }: Result, { system, brokers, client }: Subject): Round[] =>
  rounds.filter((round) => round.system === system && round.brokers === brokers && round.client === client);

export const latencyRounds = (rounds: readonly Round[], rate: number): Round[] =>
  rounds.filter((round) => round.purpose === "latency" && round.rate === rate);

export const medianOf = (rounds: readonly Round[], valueOf: (round: Round) => number): number =>
  summarise(rounds.map(valueOf)).median;

export const hasPassed = ({ isSustained, isTooSlow }: Pick<Round, "isSustained" | "isTooSlow">): boolean =>
  isSustained && isTooSlow !== true;

const SATURATED_IDLE_MAX = 0.05;

export const hasSaturatedClient = ({ cpu }: Round): boolean => cpu.clientIdle < SATURATED_IDLE_MAX;

/** True if the round failed while the client's CPU was saturated, so the brokers may carry more. */
export const isClientLimited = (round: Round): boolean => !hasPassed(round) && hasSaturatedClient(round);

export const describeSize = (brokers: number): string => (brokers === 1 ? "1 broker" : `${brokers} brokers`);

export const describeSubject = ({ system, brokers, client }: Subject): string =>
  `${system}, ${describeSize(brokers)}, ${client}`;
