import { type JoinLoad, type JoinWaits, measureJoins } from "./joining-member.ts";
import type { Consumption, Latencies, Load, SteadyLoad, Window, WindowTimes } from "./load.ts";
import { measureConsumption, measureEndToEnd, measureLatency, measureLoad, measureSteadyEndToEnd } from "./load.ts";
import { nodeEndToEnd, nodeLatency, nodeLoad } from "./node-load.ts";
import { measureShare, type ShareLoad, type ShareWindow } from "./share-load.ts";
import type { Running } from "../systems/system.ts";
import { measureTail, type TailLoad, type TailWindow } from "./tail.ts";
import { measureTransactions, type TransactionalLoad, type TransactionalWindow } from "./transactional-load.ts";

/** The programs that load the brokers: the same for both systems. */
export interface Client {
  readonly name: string;
  /** Whether `load` heeds `compression`. */
  readonly compresses: boolean;
  load(running: Running, load: Load, times: WindowTimes): Promise<Window>;
  latency(running: Running, load: SteadyLoad): Promise<Latencies>;
  /** As a consumer group; null where there is no such client. */
  readonly consume: ((running: Running, load: { topic: string; records: number }) => Promise<Consumption>) | null;
  endToEnd(running: Running, load: { topic: string; recordBytes: number; records: number }): Promise<Latencies>;
  /** From the call that produces a record to the poll that returns it; null where there is no such client. */
  readonly steadyEndToEnd: ((running: Running, load: SteadyLoad) => Promise<Latencies>) | null;
  /** Consumers at the tail of a steady produce; null where there is no such client. */
  readonly tail: ((running: Running, load: TailLoad) => Promise<TailWindow>) | null;
  /** Producers that write transactions; null where there is no such client. */
  readonly transactions: ((running: Running, load: TransactionalLoad) => Promise<TransactionalWindow>) | null;
  /** A share group at the tail of a steady produce; null where there is no such client. */
  readonly share: ((running: Running, load: ShareLoad) => Promise<ShareWindow>) | null;
  /** A member joins a group of KIP-848; null where there is no such client. */
  readonly joins: ((running: Running, load: JoinLoad) => Promise<JoinWaits[]>) | null;
}

/** Kafka's own programs. */
export const javaClient = (jars: string): Client => ({
  name: "Kafka's ProducerPerformance, ConsumerPerformance and EndToEndLatency",
  compresses: true,
  load: (running, load, times) => measureLoad(jars, running, load, times),
  latency: (running, load) => measureLatency(jars, running, load),
  consume: (running, load) => measureConsumption(jars, running, load),
  endToEnd: (running, load) => measureEndToEnd(jars, running, load),
  steadyEndToEnd: (running, load) => measureSteadyEndToEnd(jars, running, load),
  tail: (running, load) => measureTail(jars, running, load),
  transactions: (running, load) => measureTransactions(jars, running, load),
  share: (running, load) => measureShare(jars, running, load),
  joins: (running, load) => measureJoins(jars, running, load),
});

/** A producer in this process, for machines without Java. */
export const nodeClient: Client = {
  name: "a small producer in Node (Java is not installed)",
  compresses: false,
  load: nodeLoad,
  latency: nodeLatency,
  consume: null,
  endToEnd: nodeEndToEnd,
  steadyEndToEnd: null,
  tail: null,
  transactions: null,
  share: null,
  joins: null,
};
