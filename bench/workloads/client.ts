import type { Latencies, Load, SteadyLoad, Window, WindowTimes } from "./load.ts";
import { measureLoad, measureSteadyEndToEnd } from "./load.ts";
import { nodeLoad } from "./node-load.ts";
import type { Running } from "../../test/harness/systems/system.ts";
import { measureTail, type TailLoad, type TailWindow } from "./tail.ts";

/** The programs that load the brokers: the same for both systems. */
export interface Client {
  readonly name: string;
  load(running: Running, load: Load, times: WindowTimes): Promise<Window>;
  /** From the call that produces a record to the poll that returns it; null where there is no such client. */
  readonly steadyEndToEnd: ((running: Running, load: SteadyLoad) => Promise<Latencies>) | null;
  /** Consumers at the tail of a steady produce; null where there is no such client. */
  readonly tail: ((running: Running, load: TailLoad) => Promise<TailWindow>) | null;
}

/** Kafka's own programs. */
export const javaClient = (jars: string): Client => ({
  name: "Kafka's ProducerPerformance",
  load: (running, load, times) => measureLoad(jars, running, load, times),
  steadyEndToEnd: (running, load) => measureSteadyEndToEnd(jars, running, load),
  tail: (running, load) => measureTail(jars, running, load),
});

/** A producer in this process, for machines without Java. */
export const nodeClient: Client = {
  name: "a small producer in Node (Java is not installed)",
  load: nodeLoad,
  steadyEndToEnd: null,
  tail: null,
};
