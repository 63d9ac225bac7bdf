import { kafkaErrors } from "#base/error-codes.ts";
import type { GroupPartition } from "../../groups/group-partition.ts";
import type { BrokerContext } from "../../context/context.ts";
import type { Call } from "../handler.ts";
import type { Purpose } from "../shared/leaders.ts";

/** The partition of `__consumer_offsets` that has a group, or Kafka's error code when this broker does not lead it. */
export type FoundGroup =
  | { readonly kind: "found"; readonly partition: GroupPartition }
  | { readonly kind: "refused"; readonly errorCode: number };

export function findGroup(
  { broker, call, operation }: Purpose,
  groupId: string,
  options = { mayBeUnnamed: false },
): FoundGroup {
  if (!call.may(operation, "GROUP", groupId)) {
    return { kind: "refused", errorCode: kafkaErrors.GROUP_AUTHORIZATION_FAILED };
  }
  if (groupId === "" && !options.mayBeUnnamed) return { kind: "refused", errorCode: kafkaErrors.INVALID_GROUP_ID };
  return broker.groups.find(groupId);
}

/** Those of the groups of which another broker is the coordinator, or may be, though this one has not heard of it. */
export async function replacedAmong(broker: BrokerContext, groups: readonly string[]): Promise<ReadonlySet<string>> {
  const replaced = new Set<string>();
  const checks = groups.map(
    (group) =>
      new Promise<void>((resolve) => {
        const found = broker.groups.find(group);
        if (found.kind === "refused") return resolve();
        found.partition.whenNewest((errorCode) => {
          if (errorCode !== 0) replaced.add(group);
          resolve();
        });
      }),
  );
  await Promise.all(checks);
  return replaced;
}

/** How long a request waits while the coordinator reads its groups. */
const READING_MS_MAX = 3000;

type Handle<Request, Response> = (
  request: Request,
  call: Call<Response>,
  broker: BrokerContext,
) => void | Promise<void>;

/**
 * Has requests wait until the coordinator has read their groups (null: all groups). Some clients give up when they get
 * COORDINATOR_LOAD_IN_PROGRESS instead. The connection's next requests wait, too.
 */
export const onceRead =
  <Request, Response>(
    groupsOf: (request: Request) => readonly string[] | null,
    handle: Handle<Request, Response>,
  ): Handle<Request, Response> =>
  (request, call, broker) => {
    const groups = groupsOf(request);
    if (broker.groups.isRead(groups)) return handle(request, call, broker);
    return wait(broker, () => !call.isOpen || broker.groups.isRead(groups)).then(() => handle(request, call, broker));
  };

/** Waits without polling: thousands of requests may wait, and would slow the reading down. */
const wait = (broker: BrokerContext, isOver: () => boolean): Promise<void> =>
  new Promise((resolve) => {
    const end = (): void => {
      deadline.cancel();
      broker.groups.unlisten(look);
      resolve();
    };
    const look = (): void => {
      if (isOver()) end();
    };
    const deadline = broker.deadlines.after(READING_MS_MAX, end);
    broker.groups.listen(look);
  });
