import { bareRelayCost } from "../baselines/bare-relay.ts";
import { Crowd } from "../workloads/crowd.ts";
import { residentBytes, sleep } from "../measurement/machine.ts";
import type { Row } from "../report/report.ts";
import type { RunningBroker, System } from "../systems/system.ts";
import { type Context, type Figures, note, row, say, withPairs } from "./context.ts";
import { largeBatchRuns } from "./throughput.ts";
import { promptDeletion } from "./topics.ts";

const CLIENTS = 2000;
const RELAY_WINDOW_MS_MAX = 2000;

/** Resident memory of a broker, in megabytes, while so many clients are connected to it and ask for nothing. */
export async function memoryOfIdleClients(broker: RunningBroker, count = CLIENTS): Promise<number> {
  const crowd = new Crowd(broker);
  await crowd.resize(count);
  await sleep(2000);
  const megabytes = residentBytes(broker.pid) / 1e6;
  await crowd.resize(0);
  return megabytes;
}

/** What Node's TLS adds to a megabyte whatever the program does, in milliseconds of processor time. */
async function addedByNode({ extent }: Context): Promise<number[]> {
  const windowMs = Math.min(extent.windowMs, RELAY_WINDOW_MS_MAX);
  const added: number[] = [];
  while (added.length < extent.runs) {
    const plain = await bareRelayCost({ hasTls: false, windowMs });
    const secure = await bareRelayCost({ hasTls: true, windowMs });
    say(`a bare relay: ${plain.toFixed(2)} ms for each MB in plaintext, ${secure.toFixed(2)} ms over TLS`);
    added.push(secure - plain);
  }
  return added;
}

/** The load of large batches where clients and brokers speak TLS, against Kafka and against Tidemark in plaintext. */
export async function tlsFigures(context: Context): Promise<Row[]> {
  const [carried, shares, added, memory]: [Figures, Figures, Figures, Figures] = [{}, {}, {}, {}];
  const isOurs = ({ name }: System): boolean => name === "Tidemark";
  const alone = { ...context, systems: context.systems.filter(isOurs) };
  await withPairs(alone, { config: promptDeletion }, (plain) =>
    withPairs(context, { hasTls: true, config: promptDeletion }, async (secure) => {
      for (const { system, running } of secure.filter((pair) => isOurs(pair.system))) {
        const megabytes = await memoryOfIdleClients(running.brokers[0] as RunningBroker);
        say(`${system.name}: ${Math.round(megabytes)} MB with ${CLIENTS} idle connections over TLS`);
        note(memory, system.name, megabytes);
      }
      const workload = "produce over TLS (Tidemark: first in plaintext)";
      let inPlaintext = 0;
      await largeBatchRuns(context, [...plain, ...secure], workload, (pair, { megabytesPerCpuSecond: megabytes }) => {
        const { name } = pair.system;
        if (plain.includes(pair)) {
          inPlaintext = megabytes;
          return;
        }
        note(carried, name, megabytes);
        if (!isOurs(pair.system)) return;
        note(shares, name, (megabytes / inPlaintext) * 100);
        note(added, name, 1000 / megabytes - 1000 / inPlaintext);
      });
    }),
  );
  const figure = "produce 1 KB records in 128 KiB batches over TLS, per broker CPU-second";
  const idle = `resident memory of a broker with ${CLIENTS.toLocaleString("en-US")} idle TLS connections`;
  const cost = { group: "Produce", unit: "ms", better: "less" } as const;
  const ofNode = { Tidemark: await addedByNode(context) };
  return [
    row(carried, { group: "Produce", figure, unit: "MB", better: "more" }),
    row(shares, { group: "Produce", figure: `${figure}, relative to plaintext`, unit: "%", better: "more" }),
    row(added, { ...cost, figure: "CPU time that TLS adds per MB produced" }),
    row(ofNode, { ...cost, figure: "CPU time that TLS adds per MB in three Node processes that only relay bytes" }),
    row(memory, { group: "Memory and startup", figure: idle, unit: "MB", better: "less" }),
  ];
}
