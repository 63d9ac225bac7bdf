import { Crowd } from "../crowd.ts";
import { residentBytes, sleep } from "../machine.ts";
import type { Row } from "../report.ts";
import type { RunningBroker, System } from "../system.ts";
import { type Context, type Figures, note, row, say, withPairs } from "./context.ts";
import { largeBatchRuns } from "./throughput.ts";

const CLIENTS = 2000;

/** Resident memory of a broker, in megabytes, while so many clients are connected to it and ask for nothing. */
export async function memoryOfIdleClients(broker: RunningBroker, count = CLIENTS): Promise<number> {
  const crowd = new Crowd(broker);
  await crowd.resize(count);
  await sleep(2000);
  const megabytes = residentBytes(broker.pid) / 1e6;
  await crowd.resize(0);
  return megabytes;
}

/** The load of large batches where clients and brokers speak TLS, against Kafka and against Tidemark in plaintext. */
export async function tlsFigures(context: Context): Promise<Row[]> {
  const [carried, shares, memory]: [Figures, Figures, Figures] = [{}, {}, {}];
  const isOurs = ({ name }: System): boolean => name === "Tidemark";
  const alone = { ...context, systems: context.systems.filter(isOurs) };
  await withPairs(alone, {}, (plain) =>
    withPairs(context, { hasTls: true }, async (secure) => {
      for (const { system, running } of secure.filter((pair) => isOurs(pair.system))) {
        const megabytes = await memoryOfIdleClients(running.brokers[0] as RunningBroker);
        say(`${system.name}: ${Math.round(megabytes)} MB with ${CLIENTS} idle connections over TLS`);
        note(memory, system.name, megabytes);
      }
      let inPlaintext = 0;
      await largeBatchRuns(context, [...plain, ...secure], (pair, megabytes) => {
        const { name } = pair.system;
        if (plain.includes(pair)) {
          inPlaintext = megabytes;
          return;
        }
        note(carried, name, megabytes);
        if (isOurs(pair.system)) note(shares, name, (megabytes / inPlaintext) * 100);
      });
    }),
  );
  const figure = "1 KB records in 128 KiB batches over TLS, per broker CPU-second, warm";
  const idle = `resident memory of a broker with ${CLIENTS} idle connections over TLS`;
  return [
    row(carried, { group: "Produce", figure, unit: "MB", better: "more", target: 2 }),
    row(shares, { group: "Produce", figure: `${figure}, of that in plaintext`, unit: "%", better: "more", limit: 75 }),
    row(memory, { group: "Memory and start", figure: idle, unit: "MB", better: "less", limit: 200 }),
  ];
}
