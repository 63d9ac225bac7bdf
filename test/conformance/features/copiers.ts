import { until } from "#testing/until.ts";
import { BROKERS } from "../../harness/clients/cluster.ts";
import { withAdmin } from "../../harness/clients/with-admin.ts";
import { mustBe } from "../../harness/must-be.ts";
import { Program } from "../../harness/program.ts";
import { type Bench, type Feature, valuesOf } from "./feature.ts";
import { withFolder } from "./folder.ts";
import { TOOLS } from "./tool.ts";

const LIMIT_MS = 600_000;
const PARTITIONS = 3;
/** Written before each fault, so that the fault finds the copier at work. */
const RECORDS = 1500;

const WHAT =
  "Copies one topic to another in transactions, while each broker is killed once and the copier three times. " +
  "The committed output equals the input.";

const inputOf = ({ topic }: Bench): string => `${topic}.from`;

/** Of all partitions of the output together, with what is aborted or open. */
async function endOf({ cluster, topic }: Bench): Promise<number> {
  let end = Number.NaN;
  await until(`the leaders of ${topic} answer`, async () => {
    // An admin client of kafkajs goes on asking a leader that has moved.
    const ends = await withAdmin(cluster.kafka, (admin) => admin.fetchTopicOffsets(topic).catch(() => null));
    end = ends?.reduce((sum, { high }) => sum + Number(high), 0) ?? end;
    return ends !== null;
  });
  return end;
}

async function copyThroughKills(bench: Bench, args: readonly string[]): Promise<void> {
  const { cluster, command, topic } = bench;
  for (const name of [inputOf(bench), topic]) await cluster.makeTopic(name, { partitions: PARTITIONS });
  const input: string[] = [];
  let copier: Program | null = null;
  /** A copier may end when it has copied everything. It must not end with an error because a broker died. */
  const runUntil = (what: string, condition: () => Promise<boolean>): Promise<true> =>
    until(what, async () => {
      if (copier?.hasEnded === true) await copier.success();
      if (copier === null || copier.hasEnded) copier = new Program(command, args, LIMIT_MS);
      return condition();
    });
  const setToWork = async (): Promise<void> => {
    const [values, end] = [valuesOf(`from-${input.length}`, RECORDS), await endOf(bench)];
    await cluster.write(inputOf(bench), { values, partitions: PARTITIONS });
    input.push(...values);
    await runUntil("the copier is at work", async () => (await endOf(bench)) > end + RECORDS / 3);
  };
  const killCopier = async (): Promise<void> => {
    copier?.kill();
    await copier?.end();
    copier = null;
  };
  await using _ = { [Symbol.asyncDispose]: killCopier };
  for (const broker of BROKERS) {
    await setToWork();
    await cluster.killBroker(broker);
    await setToWork();
    await killCopier();
  }
  await runUntil("all is written", async () => (await endOf(bench)) >= input.length);
  await runUntil("all is committed", async () => new Set(await cluster.values(topic)).size >= input.length);
  mustBe("the output, sorted", (await cluster.values(topic)).sort(), input.sort());
}

export const messageCopier: Feature = {
  name: "TransactionalMessageCopier",
  what: `Kafka's own transaction test, with random aborts. ${WHAT}`,
  run: (bench) =>
    copyThroughKills(bench, [
      ...[`${TOOLS}.TransactionalMessageCopier`, "--broker-list", bench.cluster.bootstrap],
      ...["--input-topic", inputOf(bench), "--input-partition", "0", "--output-topic", bench.topic],
      ...["--transactional-id", bench.topic, "--transaction-size", "50", "--enable-random-aborts"],
      ...["--consumer-group", bench.topic, "--group-mode", "--use-group-metadata"],
    ]),
};

/** Their programs take: BOOTSTRAP INPUT OUTPUT, a folder that outlasts them, and settings where they have to log in. */
export const frameworks: readonly Feature[] = [
  {
    name: "exactly-once copy with crashes",
    what: `${WHAT} Flink resumes from its last checkpoint, and Spring from the offsets committed in its transactions.`,
    run: (bench) =>
      withFolder((folder) => {
        const settings = bench.logins === null ? [] : [bench.logins.user.properties];
        return copyThroughKills(bench, [bench.cluster.bootstrap, inputOf(bench), bench.topic, folder, ...settings]);
      }),
  },
];
