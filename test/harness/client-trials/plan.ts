/* The systems, clients and faults that can be compared, and the options that select them. */
import { parseArgs } from "node:util";
import type { Command } from "../program.ts";

const SYSTEMS = ["checkout", "release", "kafka"] as const;
const CLIENTS = ["java", "librdkafka", "franz-go"] as const;
const FAULTS = ["none", "kill", "freeze", "stop"] as const;

export type SystemName = (typeof SYSTEMS)[number];
export type ClientName = (typeof CLIENTS)[number];
export type Fault = (typeof FAULTS)[number];

export interface Selection {
  readonly systems: readonly SystemName[];
  readonly clients: readonly ClientName[];
  readonly faults: readonly Fault[];
}

/** One new cluster with one fault. */
export interface TrialPlan {
  readonly system: SystemName;
  /** The directory of Tidemark's code, or of Kafka's jars. */
  readonly installation: string;
  readonly fault: Fault;
  readonly drivers: readonly { readonly client: ClientName; readonly command: Command }[];
  readonly dataDirectory: string;
  readonly logDirectory: string;
}

/** @throws Error with one line if an option or a name is unknown. */
export function selectionOf(args: string[]): Selection {
  const list = { type: "string" } as const;
  const { values } = parseArgs({ args, options: { systems: list, clients: list, faults: list } });
  const select = <T extends string>(option: keyof Selection, known: readonly T[]): T[] => {
    const names: readonly string[] = values[option]?.split(",") ?? known;
    const unknown = names.find((name) => !known.includes(name as T));
    if (unknown !== undefined) throw new Error(`--${option} must be a subset of ${known.join()}, not "${unknown}"`);
    return known.filter((name) => names.includes(name));
  };
  return { systems: select("systems", SYSTEMS), clients: select("clients", CLIENTS), faults: select("faults", FAULTS) };
}
