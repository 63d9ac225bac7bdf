import { residentBytes, sleep } from "../../test/harness/measurement/machine.ts";
import type { Row } from "../report/report.ts";
import { Crowd } from "../workloads/crowd.ts";
import { type Context, type Figures, note, row, withSystem } from "./context.ts";

/** The resident memory of a single broker whose 10,000 TLS connections have each sent one request. */
export async function idleTlsConnectionsRow({ systems }: Context): Promise<Row> {
  const memory: Figures = {};
  for (const system of systems) {
    await withSystem(system, { isAlone: true, hasTls: true }, async ({ brokers }) => {
      const broker = brokers[0]!;
      const crowd = new Crowd(broker);
      await crowd.resize(10_000);
      await sleep(2000);
      note(memory, system.name, residentBytes(broker.pid) / 1e6);
      await crowd.resize(0);
    });
  }
  const figure = "memory of a broker with 10,000 idle TLS connections, cold";
  return row(memory, { group: "Many connections", figure, unit: "MB", better: "less" });
}
