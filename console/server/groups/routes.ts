import { type Check, flag, isObject, list, nullable, object, oneOf, whole } from "#base/shape.ts";
import { RESET_PARTITIONS_MAX, SUMMARIES_MAX } from "../../api/groups.ts";
import { needing } from "../authorization.ts";
import { matching } from "../input-checks.ts";
import { change, query, type Route } from "../route.ts";
import { inspectorOf } from "./group-inspector.ts";
import { applyReset, previewReset } from "./offset-reset.ts";
import { abortHanging, abortTransaction, findHanging, listTransactions } from "./transactions.ts";

/** One to `lengthMax` elements, which differ in `keyOf`. */
const distinct =
  (element: Check, lengthMax: number, keyOf: (one: Record<string, unknown>) => unknown[]): Check =>
  (value) => {
    if (!Array.isArray(value) || value.length === 0 || value.length > lengthMax || !list(element)(value)) return false;
    return new Set(value.map((one: Record<string, unknown>) => JSON.stringify(keyOf(one)))).size === value.length;
  };

/** Any string that Kafka's protocol can hold. */
const id: Check = (value) => typeof value === "string" && Buffer.byteLength(value) <= 0x7fff;
const topic = matching(/^[\w.-]{1,249}$/);
const partition: Check = (value) => whole(0)(value) && (value as number) <= 0x7fff_ffff;
const partitions: Check = (value) => list(partition)(value) && (value as unknown[]).length > 0;
const int64 = matching(/^\d{1,19}$/);

const TARGETS = new Map<unknown, Check>([
  ["earliest", isObject],
  ["latest", isObject],
  ["time", object({ timestampMs: whole(0) })],
  ["offset", object({ offset: int64 })],
  ["shift", object({ by: matching(/^-?\d{1,18}$/) })],
]);
const target: Check = (value) => isObject(value) && TARGETS.get(value["kind"])?.(value) === true;

const listedGroup = object({ id, type: oneOf("classic", "consumer", "share") });
const selection = object({ topic, partitions: nullable(partitions) });
const offsetChange = object({ topic, partition, from: nullable(int64), to: nullable(int64) });

export const groupsRoutes: readonly Route[] = [
  query(
    "groups.summaries",
    object({ groups: distinct(listedGroup, SUMMARIES_MAX, (one) => [one["id"]]) }),
    ({ groups }, { viewer, signal }) => inspectorOf(viewer).summaries(groups, signal),
  ),
  query("groups.describe", object({ id }), (input, { viewer }) => inspectorOf(viewer).describe(input.id)),
  query(
    "groups.previewReset",
    object({ id, target, topics: distinct(selection, RESET_PARTITIONS_MAX, (one) => [one["topic"]]) }),
    (input, { viewer }) => previewReset(viewer, input),
  ),
  change(
    "groups.reset",
    object({
      id,
      isUndo: flag,
      changes: distinct(offsetChange, RESET_PARTITIONS_MAX, (one) => [one["topic"], one["partition"]]),
    }),
    (input, { viewer }) => applyReset(viewer, input),
  ),
  change("groups.delete", object({ id }), async (input, { viewer }) => {
    const inspector = inspectorOf(viewer);
    await inspector.find(input.id);
    const acls = [{ operation: "DELETE", resource: "group", name: input.id }] as const;
    await needing(viewer, acls, () => inspector.groups.delete(input.id));
    inspector.forget(input.id);
    return null;
  }),
  query("transactions.list", isObject, (_, { viewer }) => listTransactions(viewer)),
  query("transactions.findHanging", isObject, (_, { viewer }) => findHanging(viewer)),
  change(
    "transactions.abort",
    object({ transactionalId: id, producerId: int64, startMs: nullable(whole(0)) }),
    (input, { viewer }) => abortTransaction(viewer, input),
  ),
  change(
    "transactions.abortHanging",
    object({ topic, partition, producerId: int64, startOffset: int64 }),
    (input, { viewer }) => abortHanging(viewer, input),
  ),
];
