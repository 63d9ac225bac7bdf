import { offsetFetch } from "#protocol/apis/09-offset-fetch.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import type { KafkaConnection } from "./connection.ts";
import type { Place, Routes } from "./routes.ts";

export interface OffsetName {
  readonly topic: string;
  readonly partition: number;
}

/**
 * What a group has committed, in the order asked for; −1: nothing. Null while something of it is still staged by an
 * open transaction, or nobody answers.
 */
export async function stableOffsets(
  routes: Pick<Routes, "to" | "forget">,
  groupId: string,
  names: readonly OffsetName[],
): Promise<readonly number[] | null> {
  const place: Place = { kind: "group", key: groupId };
  const connection = await routes.to(place);
  const topics = names.map(({ topic: name, partition }) => ({ name, partitionIndexes: [partition] }));
  const body = { groupId: "", topics: [], groups: [{ groupId, topics }], requireStable: true };
  const told = (await connection?.ask(offsetFetch, 8, body as never))?.groups[0];
  if (told === undefined || told.errorCode !== 0) {
    routes.forget(place);
    return null;
  }
  const partitions = told.topics.flatMap((topic) => topic.partitions);
  if (partitions.length < names.length || partitions.some(({ errorCode }) => errorCode !== 0)) return null;
  return partitions.map(({ committedOffset }) => committedOffset);
}

/**
 * What a member of KIP-848 is told of its partitions, in the order asked for; −1: nothing was committed. Or an error
 * code; "unstable" while a transaction has staged something of it; "unknown" when there was no answer.
 */
export async function memberOffsets(
  connection: KafkaConnection,
  who: { readonly groupId: string; readonly memberId: string; readonly memberEpoch: number },
  { topic: name, partitions }: { readonly topic: string; readonly partitions: readonly number[] },
): Promise<readonly number[] | number | "unstable" | "unknown"> {
  const groups = [{ ...who, topics: [{ name, partitionIndexes: [...partitions] }] }];
  const answer = await connection.ask(offsetFetch, 9, { groupId: "", topics: [], groups, requireStable: true });
  const told = answer?.groups[0];
  if (told === undefined) return "unknown";
  if (told.errorCode !== 0) return told.errorCode;
  const offsets = told.topics[0]?.partitions ?? [];
  if (offsets.some(({ errorCode }) => errorCode === kafkaErrors.UNSTABLE_OFFSET_COMMIT)) return "unstable";
  return partitions.map((_, at) => offsets[at]?.committedOffset ?? -1);
}
