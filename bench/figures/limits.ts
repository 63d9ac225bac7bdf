import path from "node:path";
import type { Generated } from "../../test/harness/limits/kafka-requests.ts";
import { LimitedBroker, type Outcome } from "../../test/harness/limits/limited-broker.ts";
import { nowMs } from "../../test/harness/measurement/machine.ts";
import { root } from "../../test/harness/root.ts";
import type { Row } from "../report/report.ts";
import { row, say } from "./context.ts";

const STALL_MS_MAX = 250;
/** These are also sent on several connections at once. */
const CONCURRENT = /socket\.request\.max\.bytes|^(Produce|Fetch) .*(partitionData|topics\.partitions), distinct/;
const COPIES = 8;

const lineOf = ({ name, stallMs, stallCpuMs }: Outcome): string =>
  `Tidemark: ${Math.round(stallCpuMs)} ms of CPU, ${Math.round(stallMs)} ms in all: ${name}`;

/** Of Tidemark alone: what the largest requests of every API and route do to other clients. */
export async function limitRows(): Promise<Row[]> {
  const broker = await LimitedBroker.start(path.join(root, ".cache", "bench", "tidemark-limits"), { isPackaged: true });
  const startMs = nowMs();
  const outcomes: Outcome[] = [];
  const send = async (request: Generated, copies: number): Promise<void> => {
    const earlierPeakBytes = broker.peakBytes;
    const outcome = await broker.send(request, copies);
    if (outcomes.push(outcome) % 100 === 0) say(`Tidemark: ${outcomes.length} requests, up to ${request.name}`);
    if (outcome.stallCpuMs > STALL_MS_MAX) say(lineOf(outcome));
    const { peakBytes } = broker;
    if (peakBytes > earlierPeakBytes) say(`Tidemark: peak of ${Math.round(peakBytes / 2 ** 20)} MiB: ${request.name}`);
  };
  try {
    for (const request of broker.requests()) {
      await send(request, 1);
      if (!CONCURRENT.test(request.name)) continue;
      await send({ ...request, name: `${request.name}, ${COPIES} at once` }, COPIES);
    }
    const seconds = Math.round((nowMs() - startMs) / 1000);
    say(`Tidemark: ${outcomes.length} requests in ${seconds} s; the longest stalls of another client:`);
    for (const worst of outcomes.toSorted((left, right) => right.stallCpuMs - left.stallCpuMs).slice(0, 10)) {
      say(lineOf(worst));
    }
    const about = { group: "Requests at the limits", better: "less" } as const;
    const stall = { ...about, unit: "ms" };
    const most = (of: (outcome: Outcome) => number) => ({ Tidemark: [Math.max(...outcomes.map(of))] });
    const peak = { Tidemark: [broker.peakBytes / 2 ** 20] };
    return [
      row(
        most(({ stallMs }) => stallMs),
        { ...stall, figure: "longest stall of another client during the largest requests" },
      ),
      row(
        most(({ stallCpuMs }) => stallCpuMs),
        { ...stall, figure: "longest stall during the largest requests, in event loop CPU time" },
      ),
      row(peak, { ...about, figure: "peak memory during the largest requests, with a 256 MiB heap", unit: "MiB" }),
    ];
  } finally {
    await broker.stop();
  }
}
