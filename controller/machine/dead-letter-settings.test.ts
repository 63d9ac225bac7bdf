import { expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import type { ConfigChange, Outcome } from "#contract/admin-calls.ts";
import { DEAD_LETTER_COPY_KEY as COPY, DEAD_LETTER_TOPIC_KEY as TOPIC } from "#contract/keys/dead-letter-keys.ts";
import { apply } from "./apply.ts";
import { decide } from "./decide.ts";
import { EMPTY_STORED_STATE, FIRST_VERSION, type State, stateOf } from "./state.ts";

/** A controller's state over several requests for group `g`. */
class Machine {
  state: State = stateOf(EMPTY_STORED_STATE, FIRST_VERSION, {});

  /** A null value deletes the key. A null user is a client to which no ACLs apply. */
  alter(user: string | null, config: Record<string, string | null>): Outcome {
    const changes = Object.entries(config).map(
      ([key, value]): ConfigChange => ({ key, operation: value === null ? "delete" : "set", value }),
    );
    const author = user === null ? {} : { author: { principal: `User:${user}`, host: "h" } };
    const request = {
      kind: "alterConfigs",
      resources: [{ kind: "group", name: "g", changes, ...author }],
      validateOnly: false,
    } as const;
    const { commits, answer } = decide(this.state, { kind: "configsAlterRequested", request });
    for (const commit of commits) this.state = apply(this.state, commit, FIRST_VERSION);
    if (answer.kind !== "admin" || answer.response.kind !== "alterConfigs") throw new Error("changes are answered");
    return answer.response.resources[0]!;
  }

  get author(): string | undefined {
    return this.state.groupConfigs.get("g")?.deadLetterAuthor?.principal;
  }
}

test("the author of dead letters is the client that last named the topic or enabled copying", () => {
  const machine = new Machine();
  const steps: readonly (readonly [string | null, Record<string, string | null>, string | undefined])[] = [
    ["admin", { [TOPIC]: "dlq.g" }, "User:admin"],
    ["tenant", { "share.delivery.count.limit": "3", [COPY]: "false" }, "User:admin"],
    ["tenant", { [COPY]: "TRUE" }, "User:tenant"],
    ["admin", { [TOPIC]: "dlq.g" }, "User:admin"],
    ["tenant", { [TOPIC]: "dlq.other" }, "User:tenant"],
    [null, { [TOPIC]: "dlq.g" }, undefined],
    ["admin", { [TOPIC]: "dlq.g" }, "User:admin"],
    ["tenant", { [TOPIC]: null }, undefined],
  ];
  for (const [user, config, author] of steps) {
    expect([machine.alter(user, config).errorCode, machine.author]).toEqual([0, author]);
  }
});

test("a dead-letter topic's name must not start with two underscores", () => {
  expect(new Machine().alter("a", { [TOPIC]: "__consumer_offsets" }).errorCode).toBe(kafkaErrors.INVALID_CONFIG);
});
