import { beforeAll, describe, expect, test } from "@jest/globals";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { TimeSlices } from "#base/time-slices.ts";
import { stampPosition } from "#protocol/records/record-batch.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { type EncodedRecords, encodeRecords } from "./encoded-records.ts";
import { eventId, eventStyle, lineStyle, positionsIn, type ReaderPlace } from "./reader-style.ts";

function batchAt(baseOffset: number, values: readonly string[], options = {}): Buffer {
  const batch = buildBatch(
    values.map((value) => ({ value, timestamp: 7 })),
    options,
  );
  stampPosition(batch, 0, { baseOffset: baseOffset as never, leaderEpoch: 1 as never });
  return batch;
}

const encoded = (...batches: Buffer[]): Promise<EncodedRecords> =>
  encodeRecords(
    Buffer.concat(batches),
    { partition: 2, from: 10, format: "json", aborted: [] },
    new TimeSlices(new FakeClock()),
  );

const placeOf = (isWhole: boolean): ReaderPlace => ({
  isWhole,
  partitions: isWhole ? [0, 1, 2] : [2],
  positions: isWhole ? [4, 5, 10] : [10],
});

describe("encoded records", () => {
  test("begin at the record that is asked for, though its batch begins before", async () => {
    const made = await encoded(batchAt(8, ["1", "2", "3"]), batchAt(11, ["4"], { compression: "gzip" }));
    expect(made.lines.toString()).toBe(
      '{"partition":2,"offset":10,"timestamp":7,"key":null,"value":3}\n' +
        '{"partition":2,"offset":11,"timestamp":7,"key":null,"value":4}\n',
    );
    expect([made.count, made.next, made.countBefore(11), made.countBefore(12)]).toEqual([2, 12, 1, 2]);
  });

  test("pass over what is not for readers", async () => {
    const made = await encoded(batchAt(10, ["1"], { isControl: true }));
    expect([made.count, made.next]).toEqual([0, 11]);
  });

  test("end early where their text grows beyond bounds, and go on from there", async () => {
    const made = await encoded(
      batchAt(
        10,
        Array.from({ length: 5 }, () => JSON.stringify("x".repeat(100_000))),
      ),
    );
    expect([made.count, made.next]).toEqual([3, 13]);
  });

  test("have blanks instead of line ends within JSON", async () => {
    const made = await encoded(batchAt(10, ['{"a":\r\n1,\n"b":"c"}']));
    expect(made.lines.toString()).toContain('"value":{"a": 1, "b":"c"},"value_base64":');
  });

  test("come from a batch that is too large to decompress in the event loop", async () => {
    const made = await encoded(batchAt(9, ["0", `[${"{},".repeat(1_000_000)}1]`, "2"], { compression: "zstd" }));
    expect([made.count, made.next]).toEqual([1, 11]);
    expect(made.lines.toString()).toMatch(/^\{"partition":2,"offset":10,"timestamp":7,"key":null,"value":\[\{\},/);
  });

  test("show a large value with control characters as base64, not as escapes of six times its size", async () => {
    const made = await encoded(batchAt(10, ["\0".repeat(2_000_000)]));
    expect(made.lines.subarray(0, 100).toString()).toContain('"value_base64":"AAAA');
  });
});

describe("events", () => {
  let made: EncodedRecords;
  beforeAll(async () => {
    made = await encoded(batchAt(10, ["1", "2"]));
  });

  test("of one partition name it and the place behind them", () => {
    const place = placeOf(false);
    const events = eventStyle.records(made, 2, { place, index: 0 }).toString();
    expect(events.split("\n\n").map((event) => event.split("\n")[0])).toEqual(["id: 2:11", "id: 2:12", ""]);
    expect(place.positions).toEqual([12]);
  });

  test("of all partitions name the place in each", () => {
    const place = placeOf(true);
    const events = eventStyle.records(made, 1, { place, index: 2 }).toString();
    expect(events).toMatch(/^id: 4\.5\.11\ndata: \{"partition":2,"offset":10,.*\}\n\n$/);
    expect(eventId(place)).toBe("4.5.11");
  });

  test("are the same bytes for readers at the same place", () => {
    const [one, other] = [placeOf(true), placeOf(true)];
    const first = eventStyle.records(made, 2, { place: one, index: 2 });
    expect(eventStyle.records(made, 2, { place: other, index: 2 })).toBe(first);
    expect(other.positions).toEqual(one.positions);
    const elsewhere = { ...placeOf(true), positions: [9, 5, 10] };
    expect(eventStyle.records(made, 2, { place: elsewhere, index: 2 }).toString()).toContain("id: 9.5.11");
  });

  test("begin with an id, so that a client that saw none comes back to the same place", () => {
    expect(eventStyle.opening(placeOf(true))).toBe("retry: 1000\nid: 4.5.10\n\n");
  });
});

test("lines stop within encoded records where the reader stops", async () => {
  const place = placeOf(false);
  const lines = lineStyle.records(await encoded(batchAt(10, ["1", "2"])), 1, { place, index: 0 });
  expect(lines.toString()).toMatch(/^\{.*"offset":10,.*\}\n$/);
  expect(place.positions).toEqual([11]);
});

describe("the id of an event", () => {
  const whole = { isWhole: true, partitions: [0, 1, 2] };
  const one = { isWhole: false, partitions: [2] };

  test("leads back to its place", () => {
    expect(positionsIn("4.5.11", whole)).toEqual([4, 5, 11]);
    expect(positionsIn("2:11", one)).toEqual([11]);
  });

  test("of before a topic got more partitions begins those at their beginning", () => {
    expect(positionsIn("4.5", whole)).toEqual([4, 5, 0]);
  });

  test.each(["", "x", "1.2.3.4", "1..2", "-1", "2:11", "9".repeat(16), "1.".repeat(3000)])("%j is none of all", (id) =>
    expect(positionsIn(id, whole)).toBeNull(),
  );

  test.each(["", "11", "1:11", "2:", "2:x", "2:1.2", `2:${"9".repeat(16)}`])("%j is none of partition 2", (id) =>
    expect(positionsIn(id, one)).toBeNull(),
  );
});
