import { expect, test } from "@jest/globals";
import type { Offset } from "#base/ids.ts";
import { below } from "#base/random.ts";
import type { StoredRecord } from "../coordination/coordinator-log.ts";
import { seededRandom } from "../storage/testing/log-fixture.ts";
import { recordsOf } from "#protocol/records/record-batch-records.ts";
import { ConsumerLife, type LifeMember } from "./testing/consumer-life.ts";

const copyOf = (bytes: Uint8Array | null): Uint8Array | null => (bytes === null ? null : new Uint8Array(bytes));

/** Every record in the log of a group through which members have come and gone. */
async function written(life: ConsumerLife): Promise<StoredRecord[]> {
  const random = seededRandom(5);
  let members: LifeMember[] = [];
  for (let step = 0; step < 150; step++) {
    const member = members[below(random, Math.max(1, members.length))];
    if (random.next() < 0.1) members.push(life.member(`m${step}`, random.next() < 0.3 ? { topicRegex: "o.*" } : {}));
    else if (random.next() < 0.05 && member !== undefined && member.epoch > 0) {
      await member.beat({ memberEpoch: -1 });
      members = members.filter((one) => one !== member);
    } else await member?.beat();
  }
  return life.replica.kept.flatMap(({ bytes }) =>
    Array.from(recordsOf(bytes), ({ key, value }) => ({ key: copyOf(key)!, value: copyOf(value) })),
  );
}

const nameOf = ({ key }: StoredRecord): string => Buffer.from(key).toString("latin1");

test("a group is the same whichever outdated records compaction has taken out of its log", async () => {
  const life = await ConsumerLife.begin();
  life.membersMax = 100;
  const records = await written(life);
  const expected = structuredClone(life.group!.tables);
  const last = new Map(records.map((record, at) => [nameOf(record), at]));
  const random = seededRandom(6);
  for (const share of [0, 0.2, 0.5, 0.8, 1]) {
    const left = records.filter((record, at) => last.get(nameOf(record)) === at || random.next() >= share);
    life.replica.kept.length = 0;
    life.replica.highWatermark = 0 as Offset;
    await life.changeCoordinator({ losesUncommitted: false }, left);
    expect(structuredClone(life.group!.tables)).toEqual(expected);
  }
});
