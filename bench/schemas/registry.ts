import { Agent, request } from "node:http";
import path from "node:path";
import { summarise } from "../../test/harness/measurement/statistics.ts";
import { metadata } from "../../test/harness/protocol/requests.ts";
import { type Running, type RunningBroker, until, withConnection } from "../../test/harness/systems/system.ts";
import { packagedTidemark } from "../../test/harness/systems/tidemark-system.ts";
import { DIRECTORY } from "../tiering/bench.ts";

export interface Sizes {
  readonly rounds: number;
  readonly windowMs: number;
  readonly schemas: number;
}

export const CONNECTIONS = 16;
const FIELDS = 40;
const agent = new Agent({ keepAlive: true, maxSockets: CONNECTIONS });

/** Returns the response's body. Sends a POST if there is a body. @throws Error unless the status is 200 */
export function call(url: string, body?: object): Promise<string> {
  const post = body && { method: "POST", headers: { "content-type": "application/vnd.schemaregistry.v1+json" } };
  return new Promise((resolve, reject) => {
    const sent = request(url, { agent, ...post }, (response) => {
      let text = "";
      response.setEncoding("utf8").on("error", reject);
      response.on("data", (chunk: string) => (text += chunk));
      response.on("end", () => (response.statusCode === 200 ? resolve(text) : reject(new Error(`${url}: ${text}`))));
    });
    sent.on("error", reject).end(body && JSON.stringify(body));
  });
}

export const recordName = (index: number): string => `Event${index}`;

/** An Avro schema of 3 kB. */
function schemaOf(index: number): string {
  const field = (n: number) => ({ name: `field${n}`, type: "long", doc: `Value ${n} of the event`, default: 0 });
  const fields = Array.from({ length: FIELDS }, (_, n) => field(n));
  return JSON.stringify({ type: "record", name: recordName(index), fields });
}

/** Registers one schema in each of `count` subjects, and returns their ids. */
export async function registerSchemas(url: string, count: number): Promise<number[]> {
  const ids: number[] = [];
  for (let index = 0; index < count; index++) {
    const response = await call(`${url}/subjects/topic-${index}-value/versions`, { schema: schemaOf(index) });
    ids.push((JSON.parse(response) as { id: number }).id);
  }
  return ids;
}

export const startRegistry = ({ keepsData = false } = {}): Promise<Running> =>
  packagedTidemark.start(path.join(DIRECTORY, "registry"), {
    flags: ["--schemas"],
    servesHttp: true,
    restartsBrokers: false,
    keepsData,
  });

/** The registry's leader and another broker, once all replicas are in sync. */
export const rolesIn = ({ brokers }: Running): Promise<Record<"leader" | "other", RunningBroker>> =>
  until(
    "the registry's replicas",
    async () => {
      const [partition] = (await withConnection(brokers[0]!, (to) => metadata(to, "__tidemark_schemas"))).partitions;
      const leader = brokers.find(({ id }) => id === partition?.leader);
      if (leader === undefined || partition?.isr.length !== brokers.length) return undefined;
      return { leader, other: brokers.find((broker) => broker !== leader)! };
    },
    { limitMs: 60_000 },
  );

/** The median and the range. */
export function spread(values: readonly number[], digits = 0): string {
  const { median, least, greatest } = summarise(values);
  return `${median.toFixed(digits)} (${least.toFixed(digits)} … ${greatest.toFixed(digits)})`;
}
