import { describe, expect, test } from "@jest/globals";
import { controllerEpoch } from "#base/ids.ts";
import type { AclFilter, AclRow } from "#contract/acls.ts";
import type { AdminResponse } from "#contract/admin-calls.ts";
import type { ManagedUser } from "#contract/managed-user.ts";
import { type QuotaChange, quotasOfUser, type QuotaValues } from "#contract/quotas.ts";
import { currentQuotasOf } from "#contract/tenant-quotas.ts";
import type { ScramMechanism, Verifier } from "#contract/users.ts";
import { apply, rowsOf } from "./apply.ts";
import { decide } from "./decide.ts";
import type { Event } from "./events.ts";
import { recoveredChanges } from "./recovered-metadata.ts";
import { EMPTY_STORED_STATE, FIRST_VERSION, snapshotRows, type State, stateOf, storedOf } from "./state.ts";

const verifier = (storedKey: string, iterations = 4096): Verifier => ({
  salt: "c2FsdA==",
  iterations,
  storedKey,
  serverKey: "",
});
const SHA256: ScramMechanism = "SCRAM-SHA-256";
const rule = (resourceName: string, changes: Partial<AclRow> = {}): AclRow => ({
  resourceType: "TOPIC",
  resourceName,
  patternType: "LITERAL",
  principal: "User:alice",
  host: "*",
  operation: "READ",
  permission: "ALLOW",
  ...changes,
});
const ANY: AclFilter = {
  resourceType: null,
  resourceName: null,
  patternType: null,
  principal: null,
  host: null,
  operation: null,
  permission: null,
};

/** A controller's state over several events. */
class Machine {
  state: State = stateOf(EMPTY_STORED_STATE, FIRST_VERSION, {});
  commits = 0;

  take(event: Event): AdminResponse {
    const { commits, answer } = decide(this.state, event);
    for (const changes of commits) this.state = apply(this.state, changes, FIRST_VERSION);
    this.commits += commits.length;
    if (answer.kind !== "admin") throw new Error("an administrative answer is expected");
    return answer.response;
  }

  setPassword(user: string, storedKey: string | null, mechanism = SHA256): number | undefined {
    const change = { user, mechanism, verifier: storedKey === null ? null : verifier(storedKey) };
    const request = { kind: "alterUsers", changes: [change] } as const;
    const response = this.take({ kind: "usersAlterRequested", request, decoyKey: `decoy ${this.commits}` });
    return response.kind === "alterUsers" ? response.changes[0]?.errorCode : undefined;
  }

  create(...acls: AclRow[]): (number | undefined)[] {
    const request = { kind: "createAcls", acls } as const;
    const response = this.take({ kind: "aclsCreateRequested", request, decoyKey: `decoy ${this.commits}` });
    return response.kind === "createAcls" ? response.acls.map(({ errorCode }) => errorCode) : [];
  }

  remove(...filters: Partial<AclFilter>[]): string[][] {
    const request = { kind: "deleteAcls", filters: filters.map((filter) => ({ ...ANY, ...filter })) } as const;
    const response = this.take({ kind: "aclsDeleteRequested", request });
    if (response.kind !== "deleteAcls") throw new Error("filters are answered");
    return response.filters.map(({ deleted }) => deleted.map(({ resourceName }) => resourceName));
  }

  get rules(): string[] {
    return [...this.state.security.acls.values()].map(({ resourceName }) => resourceName);
  }
}

describe("a user", () => {
  test("is there as long as it has a verifier of some mechanism", () => {
    const machine = new Machine();
    expect([machine.setPassword("alice", "a"), machine.setPassword("alice", "b", "SCRAM-SHA-512")]).toEqual([0, 0]);
    expect(machine.state.security.users.get("alice")?.verifiers).toEqual({
      "SCRAM-SHA-256": verifier("a"),
      "SCRAM-SHA-512": verifier("b"),
    });
    machine.setPassword("alice", null);
    expect(machine.state.security.users.get("alice")?.verifiers).toEqual({ "SCRAM-SHA-512": verifier("b") });
    machine.setPassword("alice", null, "SCRAM-SHA-512");
    expect(machine.state.security.users.size).toBe(0);
  });

  test("costs no commit when it has the password already", () => {
    const machine = new Machine();
    expect([machine.setPassword("alice", "a"), machine.setPassword("alice", "a")]).toEqual([0, 0]);
    expect(machine.commits).toBe(1);
  });

  test("that is not there cannot go, and one without a sound name, salt or number of rounds is not made", () => {
    const machine = new Machine();
    expect(machine.setPassword("bob", null)).toBe(91);
    expect(machine.setPassword("", "a")).toBe(93);
    const salted = { ...verifier("a"), salt: "s".repeat(1001) };
    const changes = [verifier("a", 4095), verifier("a", 16_385), salted].map((one) => ({
      user: "bob",
      mechanism: SHA256,
      verifier: one,
    }));
    const event = { kind: "usersAlterRequested", request: { kind: "alterUsers", changes }, decoyKey: "d" } as const;
    expect(machine.take(event)).toMatchObject({ changes: [{ errorCode: 93 }, { errorCode: 93 }, { errorCode: 93 }] });
    expect(machine.commits).toBe(0);
  });
});

describe("rules", () => {
  test("are made once, however often they are asked for, and each is judged by itself", () => {
    const machine = new Machine();
    expect(machine.create(rule("a"), rule("", {}), rule("b"), rule("a"))).toEqual([0, 42, 0, 0]);
    expect(machine.create(rule("a"))).toEqual([0]);
    expect([machine.rules, machine.commits]).toEqual([["a", "b"], 1]);
  });

  test("are not listed without end for filters that overlap", () => {
    const machine = new Machine();
    machine.create(...Array.from({ length: 100 }, (_, index) => rule(`r${index}`)));
    expect(machine.remove(...new Array<object>(1000).fill({})).flat()).toHaveLength(10_100);
    expect(machine.rules).toEqual([]);
  });

  test("go by filters, each of which tells what it meant; the others stay", () => {
    const machine = new Machine();
    machine.create(rule("a"), rule("a", { operation: "WRITE" }), rule("b"), rule("c", { principal: "User:bob" }));
    expect(machine.remove({ resourceName: "a" }, { operation: "WRITE" }, { resourceName: "none" })).toEqual([
      ["a", "a"],
      ["a"],
      [],
    ]);
    expect(machine.rules).toEqual(["b", "c"]);
    expect([machine.remove({ host: "nowhere" }), machine.commits]).toEqual([[[]], 2]);
  });
});

test("the secret behind strangers' salts is made with the first row and stays", () => {
  const machine = new Machine();
  machine.create(rule("a"));
  machine.setPassword("alice", "a");
  machine.remove({});
  expect(machine.state.security.decoyKey).toBe("decoy 0");
});

test("a commit tells brokers what it changed, a snapshot all there is", () => {
  const machine = new Machine();
  machine.setPassword("alice", "a");
  const { commits } = decide(machine.state, {
    kind: "aclsCreateRequested",
    request: { kind: "createAcls", acls: [rule("a")] },
    decoyKey: "other",
  });
  expect(rowsOf(commits[0]!).security).toEqual({ decoyKey: "decoy 0", users: [], acls: [rule("a")] });
  expect(rowsOf([{ kind: "nextProducerId", value: 1 }]).security).toBeUndefined();
  expect(snapshotRows(machine.state).security?.users.map(({ name }) => name)).toEqual(["alice"]);
});

test("what is stored has nothing of it before the first row, and all of it after", () => {
  const machine = new Machine();
  expect(storedOf(machine.state)).not.toHaveProperty("security");
  machine.setPassword("alice", "a");
  machine.create(rule("a"));
  expect(stateOf(storedOf(machine.state), FIRST_VERSION, {}).security).toEqual(machine.state.security);
});

test("a controller that recovers takes users and rules as brokers kept them, if they kept any", () => {
  const [newer, older] = [new Machine(), new Machine()];
  for (const machine of [newer, older]) machine.create(rule("a"), rule("b"));
  newer.remove({ resourceName: "a" });
  older.setPassword("gone since", "a");
  const epoch = controllerEpoch(9);
  const { security: _, ...ofTheFirstRelease } = snapshotRows(newer.state);
  const recovered = [snapshotRows(newer.state), ofTheFirstRelease].map(
    (kept) => apply(older.state, recoveredChanges(older.state, { kept, epoch }), FIRST_VERSION).security,
  );
  expect(recovered[0]).toEqual(newer.state.security);
  expect(recovered[1]).toEqual(older.state.security);
});

describe("a user of a User resource", () => {
  const owner = { namespace: "apps", name: "billing", uid: "1", deletionPolicy: "Delete" } as const;
  const wanted = (storedKey: string, changes: Partial<ManagedUser> = {}): ManagedUser => ({
    name: "alice",
    owner,
    verifiers: { [SHA256]: verifier(storedKey) },
    acls: [rule("a")],
    overlapMs: 1000,
    ...changes,
  });
  const manage = (machine: Machine, user: ManagedUser, nowMs = 0) =>
    machine.take({ kind: "userManageRequested", request: { kind: "manageUser", user, nowMs }, decoyKey: "d" });
  const remove = (machine: Machine, uid: string) =>
    machine.take({
      kind: "managedUserRemovalRequested",
      request: { kind: "removeManagedUser", name: "alice", uid },
    });
  const verifierIn = (machine: Machine) => machine.state.security.users.get("alice")?.verifiers[SHA256];

  test("has what the resource says, no more, and the rules of tools besides", () => {
    const machine = new Machine();
    machine.create(rule("tool"), rule("b"), rule("other", { principal: "User:bob" }));
    expect(manage(machine, wanted("x", { acls: [rule("a"), rule("b")] }))).toMatchObject({ isNew: true, errorCode: 0 });
    expect(manage(machine, wanted("x", { acls: [rule("c")] }))).toMatchObject({ isNew: false, hasChanged: true });
    expect(machine.rules.sort()).toEqual(["b", "c", "other", "tool"]);
    expect(manage(machine, wanted("x", { acls: [rule("c")] }))).toMatchObject({ hasChanged: false });
    expect(machine.commits).toBe(3);
  });

  test("goes with its resource, and not with an earlier one of the name", () => {
    const machine = new Machine();
    machine.create(rule("tool"));
    manage(machine, wanted("x"));
    remove(machine, "0");
    expect(machine.rules).toEqual(["tool", "a"]);
    remove(machine, "1");
    expect([machine.rules, machine.state.security.users.size]).toEqual([["tool"], 0]);
  });

  test("is not taken from a tool that made it, and gets no rules for others", () => {
    const machine = new Machine();
    machine.setPassword("alice", "a");
    expect(manage(machine, wanted("x"))).toMatchObject({ errorCode: 92, hasChanged: false });
    const foreign = wanted("x", { name: "carol", acls: [rule("a", { principal: "User:bob" })] });
    expect(manage(machine, foreign)).toMatchObject({ errorCode: 42 });
    expect(machine.rules).toEqual([]);
  });

  test("has the quotas that the resource names, and those of tools where it names none", () => {
    const machine = new Machine();
    const quotas = () => [...machine.state.quotas.values()].map(({ values }) => values);
    const alter = (changes: readonly QuotaChange[]) =>
      machine.take({ kind: "quotasAlterRequested", request: { kind: "alterQuotas", changes, validateOnly: false } });
    alter([quotasOfUser("alice", { request_percentage: 5 })]);
    manage(machine, wanted("x"));
    expect(quotas()).toEqual([{ request_percentage: 5 }]);
    manage(machine, wanted("x", { quotas: { producer_byte_rate: 1 } }));
    expect(quotas()).toEqual([{ producer_byte_rate: 1 }]);
    expect(manage(machine, wanted("x", { quotas: { producer_byte_rate: -1 } }))).toMatchObject({ errorCode: 42 });
    manage(machine, wanted("x"));
    expect(quotas()).toEqual([]);
    manage(machine, wanted("x", { quotas: { producer_byte_rate: 2 } }));
    remove(machine, "1");
    expect(quotas()).toEqual([]);
  });

  describe("of another namespace", () => {
    const RATE = "producer_byte_rate";
    const tenant = (quotas?: QuotaValues, maxQuotas: QuotaValues = {}): ManagedUser =>
      wanted("x", { tenant: { maxQuotas }, ...(quotas && { quotas }) });
    const quotasIn = (machine: Machine): QuotaValues => currentQuotasOf(machine.state.quotas, "alice").quotas;
    const set = (machine: Machine, values: QuotaChange["values"], entity: QuotaChange["entity"] = { user: "alice" }) =>
      machine.take({
        kind: "quotasAlterRequested",
        request: { kind: "alterQuotas", changes: [{ entity, values }], validateOnly: false },
      });

    test("neither changes nor removes a quota that an administrator set", () => {
      const machine = new Machine();
      set(machine, { [RATE]: 10, request_percentage: 5 });
      manage(machine, tenant({ [RATE]: 99, consumer_byte_rate: 7 }));
      expect(quotasIn(machine)).toEqual({ [RATE]: 10, request_percentage: 5, consumer_byte_rate: 7 });
      remove(machine, "1");
      expect(quotasIn(machine)).toEqual({ [RATE]: 10, request_percentage: 5 });
    });

    test("loses a key to an administrator who sets the same value, until that quota is removed", () => {
      const machine = new Machine();
      manage(machine, tenant({ [RATE]: 10 }));
      set(machine, { [RATE]: 10 });
      manage(machine, tenant({ [RATE]: 99 }));
      expect(quotasIn(machine)).toEqual({ [RATE]: 10 });
      set(machine, { [RATE]: null });
      manage(machine, tenant({ [RATE]: 99 }));
      expect(quotasIn(machine)).toEqual({ [RATE]: 99 });
    });

    test.each([{ user: null }, { "client-id": null }, { user: null, "client-id": null }])(
      "does not exceed the default quota of %j",
      (entity) => {
        const machine = new Machine();
        set(machine, { [RATE]: 10, consumer_byte_rate: 10 }, entity);
        manage(machine, tenant({ [RATE]: 99, consumer_byte_rate: 5 }));
        expect(quotasIn(machine)).toEqual({ [RATE]: 10, consumer_byte_rate: 5 });
        manage(machine, tenant(undefined, { [RATE]: 50 }));
        expect(quotasIn(machine)).toEqual({ [RATE]: 10 });
      },
    );

    test("keeps control of the quotas that it set under 0.1.0", () => {
      const machine = new Machine();
      manage(machine, wanted("x", { quotas: { [RATE]: 99 } }));
      manage(machine, tenant({ [RATE]: 99 }, { [RATE]: 50 }));
      expect(quotasIn(machine)).toEqual({ [RATE]: 50 });
      manage(machine, tenant());
      expect(quotasIn(machine)).toEqual({});
    });

    test("does not take the user of a User in a different namespace", () => {
      const machine = new Machine();
      manage(machine, wanted("x"));
      const other = { ...tenant(), owner: { ...owner, namespace: "team" } };
      expect(manage(machine, other)).toMatchObject({ errorCode: 92, hasChanged: false });
    });
  });

  test("keeps its resource when a tool takes its password", () => {
    const machine = new Machine();
    manage(machine, wanted("x"));
    machine.setPassword("alice", null);
    expect(machine.state.security.users.get("alice")).toEqual({ name: "alice", verifiers: {}, owner });
  });

  test("may use the password before for a while, which a later word can only shorten", () => {
    const machine = new Machine();
    manage(machine, wanted("x"), 0);
    manage(machine, wanted("y"), 100);
    const previous = { storedKey: "x", serverKey: "", untilMs: 1100 };
    expect(verifierIn(machine)).toEqual({ ...verifier("y"), previous });
    manage(machine, wanted("y", { overlapMs: 9000 }), 200);
    expect(verifierIn(machine)?.previous).toEqual(previous);
    manage(machine, wanted("y", { overlapMs: 500 }), 200);
    expect(verifierIn(machine)?.previous?.untilMs).toBe(700);
    manage(machine, wanted("y"), 700);
    expect(verifierIn(machine)).toEqual(verifier("y"));
    manage(machine, wanted("z", { overlapMs: 0 }), 800);
    expect(verifierIn(machine)).toEqual(verifier("z"));
  });
});
