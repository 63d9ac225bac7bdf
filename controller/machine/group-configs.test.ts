import { describe, expect, test } from "@jest/globals";
import { controllerEpoch } from "#base/ids.ts";
import type { ConfigChange } from "#contract/admin-calls.ts";
import type { GroupConfigRow } from "#contract/group-settings.ts";
import { apply, rowsOf } from "./apply.ts";
import { decide } from "./decide.ts";
import { recoveredChanges } from "./recovered-metadata.ts";
import { EMPTY_STORED_STATE, FIRST_VERSION, snapshotRows, type State, stateOf, storedOf } from "./state.ts";

const SESSION = "consumer.session.timeout.ms";
const LEVEL = "share.isolation.level";

const set = (key: string, value: string): ConfigChange => ({ key, operation: "set", value });
const drop = (key: string): ConfigChange => ({ key, operation: "delete", value: null });

/** A controller's state over several requests. */
class Machine {
  state: State = stateOf(EMPTY_STORED_STATE, FIRST_VERSION, {});
  readonly told: (readonly GroupConfigRow[] | undefined)[] = [];

  alter(name: string, changes: readonly ConfigChange[], options: { validateOnly?: boolean; replaces?: boolean } = {}) {
    const { validateOnly = false, replaces = false } = options;
    const resources = [{ kind: "group", name, changes, replaces }] as const;
    const request = { kind: "alterConfigs", resources, validateOnly } as const;
    const { commits, answer } = decide(this.state, { kind: "configsAlterRequested", request });
    for (const one of commits) {
      this.state = apply(this.state, one, FIRST_VERSION);
      this.told.push(rowsOf(one).groupConfigs);
    }
    if (answer.kind !== "admin" || answer.response.kind !== "alterConfigs") throw new Error("changes are answered");
    return answer.response.resources[0]!.errorCode;
  }

  get rows(): GroupConfigRow[] {
    return [...this.state.groupConfigs.values()];
  }
}

describe("settings of a group", () => {
  test("are set and taken away one by one, and its row is gone with the last", () => {
    const machine = new Machine();
    expect(machine.alter("g", [set(SESSION, "+50000"), set(LEVEL, "read_committed")])).toBe(0);
    expect(machine.rows).toEqual([{ group: "g", config: { [SESSION]: "50000", [LEVEL]: "read_committed" } }]);
    machine.alter("g", [set(LEVEL, "read_uncommitted")], { replaces: true });
    expect(machine.rows).toEqual([{ group: "g", config: { [LEVEL]: "read_uncommitted" } }]);
    machine.alter("g", [drop(LEVEL)]);
    expect(machine.rows).toEqual([]);
    expect(machine.told.at(-1)).toEqual([{ group: "g", config: {} }]);
  });

  test("are changed all or none, and never to validate", () => {
    const machine = new Machine();
    expect(machine.alter("g", [set(LEVEL, "read_committed"), set(SESSION, "1")])).toBe(40);
    expect(machine.alter("g", [set(LEVEL, "read_committed")], { validateOnly: true })).toBe(0);
    expect(machine.rows).toEqual([]);
  });

  test("that nobody had can be taken away, which leaves the store as it was", () => {
    const machine = new Machine();
    expect(machine.alter("g", [drop(SESSION), drop("of.a.later.version")])).toBe(0);
    expect([machine.told, machine.rows]).toEqual([[], []]);
  });

  test("outlive restarts, and a recovery takes them as brokers kept them", () => {
    const [newer, older] = [new Machine(), new Machine()];
    newer.alter("g", [set(SESSION, "50000")]);
    older.alter("gone since", [set(SESSION, "50000")]);
    expect(stateOf(storedOf(newer.state), FIRST_VERSION, {}).groupConfigs).toEqual(newer.state.groupConfigs);
    const epoch = controllerEpoch(9);
    const { groupConfigs: _, ...withoutSettings } = snapshotRows(newer.state);
    const recovered = [snapshotRows(newer.state), withoutSettings].map(
      (kept) => apply(older.state, recoveredChanges(older.state, { kept, epoch }), FIRST_VERSION).groupConfigs,
    );
    expect(recovered).toEqual([newer.state.groupConfigs, older.state.groupConfigs]);
  });
});
