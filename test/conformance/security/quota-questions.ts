import { alterClientQuotas } from "#protocol/apis/49-alter-client-quotas.ts";
import { describeClientQuotas } from "#protocol/apis/48-describe-client-quotas.ts";
import type { RawClient } from "./raw-client.ts";

type Named = readonly (readonly [type: string, name: string | null])[];
type Alteration = readonly [entity: Named, ...ops: (readonly [key: string, value: number | null])[]];

const altered =
  (wishes: readonly Alteration[], validateOnly = false) =>
  (client: RawClient): Promise<unknown> => {
    const entries = wishes.map(([entity, ...ops]) => ({
      entity: entity.map(([entityType, entityName]) => ({ entityType, entityName })),
      ops: ops.map(([key, value]) => ({ key, value: value ?? 0, remove: value === null })),
    }));
    return client.ask(alterClientQuotas, 1, { entries, validateOnly });
  };

const described =
  (components: readonly (readonly [type: string, matchType: number, match: string | null])[], strict = false) =>
  (client: RawClient): Promise<unknown> =>
    client.ask(describeClientQuotas, 1, {
      components: components.map(([entityType, matchType, match]) => ({ entityType, matchType, match })),
      strict,
    });

type Questions = Readonly<Record<string, (client: RawClient) => Promise<unknown>>>;

const user: Named = [["user", "x"]];
const [EXACT, DEFAULT, ANY] = [0, 1, 2];

/** Asked long before the others: Kafka answers before it shows what it has done. */
export const quotasFirst: Questions = {
  "quotas set": altered([
    [user, ["producer_byte_rate", 1_000_000_000], ["request_percentage", 90.5]],
    [[["user", null]], ["controller_mutation_rate", 1000.5]],
    [[["client-id", "c"]], ["consumer_byte_rate", 1_000_000_000]],
    [[["ip", "10.0.0.1"]], ["connection_creation_rate", 1000]],
  ]),
};

/** The last one takes away what `quotasFirst` has set. */
export const quotaQuestions: Questions = {
  "quotas validated": altered([[user, ["consumer_byte_rate", 5]]], true),
  "wrong values of quotas": altered(
    [0, -1, 1.5, 1e300].map((value): Alteration => [[["user", `v${value}`]], ["producer_byte_rate", value]]),
    true,
  ),
  "wrong shares of quotas": altered(
    [0, -1].map((value): Alteration => [[["user", `v${value}`]], ["request_percentage", value]]),
    true,
  ),
  "wrong keys of quotas": altered(
    [
      [[["user", "a"]], ["bytes", 1]],
      [[["ip", "10.0.0.1"]], ["producer_byte_rate", 1]],
      [[["client-id", "a"]], ["connection_creation_rate", 1]],
      [[["user", "b"]], ["bytes", null]],
    ],
    true,
  ),
  "quotas for nobody": altered([[[], ["producer_byte_rate", 1]]], true),
  "quotas for an empty name": altered([[[["user", ""]], ["producer_byte_rate", 1]]], true),
  "quotas for an unknown type": altered([[[["group", "g"]], ["producer_byte_rate", 1]]], true),
  "quotas for an address and a user": altered(
    [
      [
        [...user, ["ip", "10.0.0.1"]],
        ["connection_creation_rate", 1],
      ],
    ],
    true,
  ),
  "a quota named twice": altered([[user, ["producer_byte_rate", 1], ["producer_byte_rate", 2]]], true),
  "quotas described": described([]),
  "no quotas described": described([], true),
  "quotas of a user": described([["user", EXACT, "x"]], true),
  "quotas of every user": described([["user", ANY, null]]),
  "the default of users": described([["user", DEFAULT, null]]),
  "quotas of users and clients": described([
    ["user", ANY, null],
    ["client-id", ANY, null],
  ]),
  "quotas by an unknown type": described([["group", ANY, null]]),
  "quotas by an empty type": described([["", ANY, null]]),
  "quotas by a type twice": described([
    ["user", ANY, null],
    ["user", DEFAULT, null],
  ]),
  "quotas by address and user": described([
    ["user", ANY, null],
    ["ip", ANY, null],
  ]),
  "quotas by no name": described([["user", EXACT, null]]),
  "quotas by an unknown match": described([["user", 3, null]]),
  "quotas removed": altered([
    [user, ["producer_byte_rate", null], ["request_percentage", null], ["consumer_byte_rate", null]],
    [[["user", null]], ["controller_mutation_rate", null]],
    [[["client-id", "c"]], ["consumer_byte_rate", null]],
    [[["ip", "10.0.0.1"]], ["connection_creation_rate", null]],
  ]),
};
