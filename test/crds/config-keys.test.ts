import { describe, expect, test } from "@jest/globals";
import type { ConfigKey } from "#contract/config-key.ts";
import { brokerConfigKeys, topicConfigKeys } from "#contract/config-keys.ts";
import { BOOLEAN_KEY_PATTERN, NUMERIC_KEY_PATTERN } from "../../operator/resources/kafka-config.ts";

/** The resources know keys by their endings only: another endings' key would let "12 GB" in as a number. */
describe.each([
  ["topics", topicConfigKeys],
  ["brokers", brokerConfigKeys],
])("the endings by which resources tell the types of configuration keys of %s", (_of, table) => {
  const keys = [...table.values()];
  const namesOf = (types: readonly ConfigKey["type"][]): string[] =>
    keys.filter(({ type }) => types.includes(type)).map(({ name }) => name);
  const matching = (pattern: string): string[] =>
    keys.filter(({ name }) => new RegExp(pattern).test(name)).map(({ name }) => name);

  test("are those of all numbers, and of numbers only", () => {
    // Of those per something some are doubles, and of those of replicas some are lists: there the ending does not tell.
    const isTold = (name: string): boolean => !/[.](per[.](second|ip|snapshot)|throttled[.]replicas)$/.test(name);
    expect(matching(NUMERIC_KEY_PATTERN).filter(isTold)).toEqual(namesOf(["int", "long"]).filter(isTold));
  });

  test("are those of all truth values, and of truth values only", () => {
    const isTold = (name: string): boolean => !/disable$|preallocate$/.test(name);
    expect(matching(BOOLEAN_KEY_PATTERN)).toEqual(namesOf(["boolean"]).filter(isTold));
  });
});
