import { expect, test } from "@jest/globals";
import { ResponseError } from "@platformatic/kafka";
import { refusalIn } from "../client/client-errors.ts";
import { type Part, SharedRequests } from "./shared-requests.ts";

const partOf = (partition: number): Part => ({ partition, batch: Uint8Array.of(partition) });
const outcomes = async (writes: readonly Promise<void>[]): Promise<(string | null)[]> =>
  (await Promise.allSettled(writes)).map((one) =>
    one.status === "fulfilled" ? null : (refusalIn(one.reason)?.error ?? String(one.reason)),
  );

test("what goes to one leader at the same time is one request", async () => {
  const requests = new SharedRequests();
  const sent: [string, number[]][] = [];
  const write = (leader: string, partition: number): Promise<void> =>
    requests.write(leader, partOf(partition), (parts) =>
      Promise.resolve(void sent.push([leader, parts.map((part) => part.partition)])),
    );
  await Promise.all([write("a", 0), write("b", 1), write("a", 2)]);
  await write("a", 0);
  expect(sent).toEqual([
    ["a", [0, 2]],
    ["b", [1]],
    ["a", [0]],
  ]);
});

test("a partition that refuses fails alone, with its own reason", async () => {
  const requests = new SharedRequests();
  const codes = [0, 10, 6];
  const partitionResponses = codes.map((errorCode, place) => ({ index: 7 - place, errorCode }));
  const errors = { "/responses/0/partition_responses/1": [10, null], "/responses/0/partition_responses/2": [6, null] };
  const refused = new ResponseError(0, 11, errors as never, { responses: [{ name: "t", partitionResponses }] });
  const writes = [5, 6, 7].map((partition) => requests.write("a", partOf(partition), () => Promise.reject(refused)));
  expect(await outcomes(writes)).toEqual(["NOT_LEADER_OR_FOLLOWER", "MESSAGE_TOO_LARGE", null]);
});

test("without an answer all partitions of the request fail", async () => {
  const requests = new SharedRequests();
  const writes = [0, 1].map((partition) =>
    requests.write("a", partOf(partition), () => Promise.reject(new Error("Connection closed"))),
  );
  expect(await outcomes(writes)).toEqual(["Error: Connection closed", "Error: Connection closed"]);
});
