import { once } from "node:events";
import { connect } from "node:net";
import { partitionIndex } from "#base/ids.ts";
import { produce } from "#protocol/apis/00-produce.ts";
import { encodeRequest, SIZE_BYTES } from "#protocol/frame.ts";
import { recordsIn } from "../../test/harness/protocol/log-ends.ts";
import { nowMs } from "../../test/harness/measurement/machine.ts";
import type { Row } from "../report/report.ts";
import { recordBatch } from "../../test/harness/protocol/requests.ts";
import { makeTopic, type Running, type RunningBroker } from "../../test/harness/systems/system.ts";
import { type Context, type Figures, note, type Pair, row, say } from "./context.ts";

const REQUESTS_IN_A_WRITE = 500;
const WINDOW_MS_MAX = 5000;

const topicOf = ({ id }: RunningBroker): string => `core-${id}`;

/** Keeps a broker busy with requests of one record. They are encoded once, so that the cores are left to brokers. */
async function flood(broker: RunningBroker, untilMs: number): Promise<void> {
  const records = recordBatch({ count: 1, valueBytes: 100, timestampMs: Date.now() });
  const topicData = [{ name: topicOf(broker), partitionData: [{ index: partitionIndex(0), records }] }];
  const header = { version: 7, correlationId: 0, clientId: "bench" };
  const request = encodeRequest(produce, header, { acks: -1, timeoutMs: 30_000, topicData });
  const requests = Buffer.concat(Array.from({ length: REQUESTS_IN_A_WRITE }, () => request).flat());
  const socket = connect({ host: broker.host, port: broker.port, noDelay: true });
  let [sent, answerBytes, receivedBytes] = [0, 0, 0];
  const send = (): void => {
    socket.write(requests);
    sent += REQUESTS_IN_A_WRITE;
  };
  socket.on("data", (chunk: Buffer) => {
    // All answers have the size of the first.
    answerBytes ||= SIZE_BYTES + chunk.readInt32BE(0);
    receivedBytes += chunk.length;
    const open = sent - receivedBytes / answerBytes;
    if (nowMs() < untilMs && open <= REQUESTS_IN_A_WRITE) send();
    else if (open === 0) socket.destroy();
  });
  send();
  await once(socket, "close");
}

/** Records a second that so many brokers append together. */
async function rateOf(running: Running, { count, windowMs }: { count: number; windowMs: number }): Promise<number> {
  const brokers = running.brokers.slice(0, count);
  const appended = async (): Promise<number> => {
    const ends = await Promise.all(brokers.map((broker) => recordsIn(running, topicOf(broker))));
    return ends.reduce((sum, end) => sum + end);
  };
  const before = await appended();
  const startMs = nowMs();
  await Promise.all(brokers.map((broker) => flood(broker, startMs + windowMs)));
  const seconds = (nowMs() - startMs) / 1000;
  return ((await appended()) - before) / seconds;
}

/** What a second broker on the same machine adds. A broker of Kafka has threads for that. */
export async function coreFigures({ extent }: Context, pairs: readonly Pair[]): Promise<Row[]> {
  const ours = pairs.find(({ system }) => system.name === "Tidemark");
  if (ours === undefined) return [];
  const { running } = ours;
  for (const broker of running.brokers) {
    const config = { "min.insync.replicas": "1" };
    await makeTopic(broker, { name: topicOf(broker), partitions: 1, replicas: [broker.id], config });
  }
  const windowMs = Math.min(extent.windowMs, WINDOW_MS_MAX);
  await rateOf(running, { count: 2, windowMs });
  const [one, two]: [Figures, Figures] = [{}, {}];
  for (let run = 0; run < extent.runs; run++) {
    for (const [index, figures] of [one, two].entries()) {
      const rate = await rateOf(running, { count: index + 1, windowMs });
      say(`Tidemark: ${Math.round(rate)} requests/s with ${index + 1} busy`);
      note(figures, "Tidemark", rate);
    }
  }
  const about = { group: "Produce", unit: "requests/s", better: "more" } as const;
  return [
    row(one, { ...about, figure: "maximum rate of 100 B produce requests, replication factor 1, one broker" }),
    row(two, { ...about, figure: "maximum rate of 100 B produce requests, replication factor 1, two brokers" }),
  ];
}
