import { parseArgs } from "node:util";
import { oneLine } from "../harness/clients/cell.ts";
import type { Client } from "./client.ts";
import type { Feature } from "./features/feature.ts";
import { features as libraryFeatures } from "./features/features.ts";

/** What of the matrix is run. */
export interface Selection {
  readonly clients: readonly Client[];
  /** Whether clients log in, over TLS. */
  readonly isSecure: boolean;
  /** Null: all of each client. */
  readonly features: readonly string[] | null;
  /** Whether nothing is left out, so that the page can be written. */
  readonly isWhole: boolean;
  /** Whether every cell has to work: then one that the client lacks, or that cannot be had, is a failure, too. */
  readonly mustAllWork: boolean;
}

interface Part {
  readonly clients: readonly string[];
  readonly features: readonly string[];
}

/** What CI runs: the clients that take the least to install, and what each of them has. */
const ofCi: Part = {
  clients: [
    "kafkajs",
    "confluent-kafka-python",
    "@platformatic/kafka",
    "franz-go",
    "confluent-kafka-python serializers",
    "@confluentinc/schemaregistry",
  ],
  features: [
    "gzip",
    "idempotent producer",
    "exactly-once processing",
    "commits",
    "compacted topic",
    "admin API",
    "leader killed",
    "automatic registration",
    "schema ids in headers",
  ],
};
/** Where they log in: each has its own idea of TLS and SCRAM, and the first reads the file that the product writes. */
const ofSecureCi: Part = {
  clients: ["kafka-clients", "kafkajs", "confluent-kafka-python"],
  features: ["idempotent producer", "commits"],
};

export interface Matrix {
  readonly open: readonly Client[];
  /** The clients where they log in. */
  readonly secure: readonly Client[];
}

const OPTIONS = {
  clients: { type: "string" },
  features: { type: "string" },
  ci: { type: "boolean" },
  secure: { type: "boolean" },
} as const;

/** `libraries` stands for the Kafka client libraries, and `applications` for all other programs. */
function expanded(name: string, clients: readonly Client[]): string[] {
  const groupOf = ({ features }: Client): string => (features === libraryFeatures ? "libraries" : "applications");
  const members = clients.filter((client) => groupOf(client) === name);
  return members.length === 0 ? [name] : members.map((client) => client.name);
}

/** What the arguments ask for, or one line about what is wrong with them. */
export function selectionOf(args: readonly string[], matrix: Matrix): Selection | string {
  let values: { clients?: string; features?: string; ci?: boolean; secure?: boolean };
  try {
    ({ values } = parseArgs({ args: [...args], options: OPTIONS }));
  } catch (error) {
    return oneLine(Error.isError(error) ? error.message : String(error));
  }
  const { ci: mustAllWork = false, secure: isSecure = false } = values;
  const clients = isSecure ? matrix.secure : matrix.open;
  const part = isSecure ? ofSecureCi : ofCi;
  if (mustAllWork && (values.clients ?? values.features) !== undefined)
    return "--ci cannot be combined with --clients or --features";
  const names = clients.map(({ name }) => name);
  const known = [...new Set(clients.flatMap((client) => client.features.map(({ name }) => name)))];
  const wanted = mustAllWork
    ? part.clients
    : (values.clients?.split(",").flatMap((name) => expanded(name, clients)) ?? names);
  const features = mustAllWork ? part.features : (values.features?.split(",") ?? null);
  const unknown = wanted.find((name) => !names.includes(name));
  if (unknown !== undefined) return `unknown client ${unknown}; must be one of ${names.join(",")}`;
  const feature = features?.find((name) => !known.includes(name));
  if (feature !== undefined) return `unknown feature ${feature}; must be one of ${known.join(",")}`;
  const chosen = clients.filter(({ name }) => wanted.includes(name));
  const idle = chosen.find((client) => !client.features.some(({ name }) => features?.includes(name) ?? true));
  if (idle !== undefined && values.clients !== undefined) return `${idle.name} has no test for these features`;
  const isWhole = wanted === names && features === null;
  return { clients: chosen, isSecure, features, isWhole, mustAllWork };
}

/** What is asked of one client. */
export const featuresOf = (client: Client, { features }: Selection): readonly Feature[] =>
  client.features.filter(({ name }) => features?.includes(name) ?? true);
