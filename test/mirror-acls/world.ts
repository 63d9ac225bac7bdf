// Two clusters' ACLs, topics and groups under random changes, with the real round and the controller's real decision.
import { kafkaErrors } from "#base/error-codes.ts";
import { below, type Random } from "#base/random.ts";
import { type AclRow, aclKey } from "#contract/acls.ts";
import type { MirrorOutcome, MirrorResponse } from "#contract/mirror.ts";
import { mirrorAcls } from "../../controller/machine/mirror/mirrored-acls.ts";
import { rejected } from "../../controller/machine/mirror/outcomes.ts";
import type { State } from "../../controller/machine/state.ts";
import type { AclChange } from "../../mirror/metadata/acl-round.ts";
import type { AclFacts } from "../../mirror/metadata/acl-scope.ts";

export const NAMES = ["a", "ab", "abc", "ad"];
export const TENANT = "User:team.app";
const USERS = new Map([["team.app", { owner: { namespace: "team" } }]]);
const TENANCY = { namespace: "kafka", adoption: [], creation: [], limits: [] };

export class World {
  source: AclRow[] = [];
  readonly target = new Map<string, AclRow>();
  readonly topics = new Map<string, "mirrored" | "promoted" | "local">([
    ["ab", "mirrored"],
    ["abc", "mirrored"],
  ]);
  readonly groups = new Map<string, "source" | "local">([["ab", "source"]]);
  /** The controller of 0.4.0 also rejects the Denies of a tenant's User. */
  readonly hasOldController: boolean;
  readonly #random: Random;

  constructor(random: Random) {
    this.#random = random;
    this.hasOldController = this.pick([false, false, true]);
    this.source = Array.from({ length: 5 }, () => this.#newAcl());
  }

  pick<T>(choices: readonly T[]): T {
    return choices[below(this.#random, choices.length)]!;
  }

  get facts(): AclFacts {
    const byOrigin = (origins: ReadonlyMap<string, string>): object =>
      Object.groupBy(origins.keys(), (name) => origins.get(name)!);
    return {
      source: this.source,
      copied: [...this.target.values()],
      topics: { mirrored: [], promoted: [], local: [], ...byOrigin(this.topics) },
      groups: { patterns: ["*"], source: [], local: [], ...byOrigin(this.groups) },
    };
  }

  #newAcl(): AclRow {
    const resourceName = this.pick([...NAMES, "a", "ab", "*"]);
    return {
      resourceType: this.pick(["TOPIC", "TOPIC", "TOPIC", "TOPIC", "GROUP", "TRANSACTIONAL_ID"]),
      resourceName,
      patternType: resourceName === "*" ? "LITERAL" : this.pick(["LITERAL", "PREFIXED", "PREFIXED"]),
      principal: this.pick(["User:*", "User:*", "User:ann", "User:ann", TENANT]),
      host: this.pick([...Array.from({ length: 9 }, () => "*"), "10.0.0.1", "10.0.0.0/8", "not/valid"]),
      operation: this.pick(["ALL", "ALL", "READ", "READ", "WRITE", "WRITE", "DESCRIBE"]),
      permission: this.pick(["ALLOW", "ALLOW", "ALLOW", "DENY", "DENY"]),
    };
  }

  /** Creates, promotes or removes something on one side. */
  change(): void {
    const name = this.pick(NAMES);
    const kind = this.pick(["add", "add", "add", "remove", "topic", "topic", "group"]);
    if (kind === "add") this.source = [...this.source, this.#newAcl()];
    else if (kind === "remove") this.source = this.source.filter(() => this.pick([true, false]));
    else if (kind === "group") {
      if (!this.groups.delete(name)) this.groups.set(name, this.pick(["source", "local"]));
    } else if (!this.topics.has(name)) this.topics.set(name, this.pick(["mirrored", "mirrored", "local"]));
    else if (this.topics.get(name) === "mirrored" && this.pick([true, true, false])) this.topics.set(name, "promoted");
    else this.topics.delete(name);
  }

  alter(change: AclChange): MirrorOutcome[] {
    const acls = change.acls.filter(({ principal }) => !this.hasOldController || principal !== TENANT);
    const state = {
      security: { decoyKey: "key", users: USERS, acls: this.target },
      tenancy: TENANCY,
    } as unknown as State;
    const { commits, answer } = mirrorAcls(state, { kind: "mirrorAcls", ...change, acls }, { decoyKey: "key" });
    for (const commit of commits.flat()) {
      if (commit.kind !== "security") continue;
      for (const acl of commit.rows.removedAcls ?? []) this.target.delete(aclKey(acl));
      for (const acl of commit.rows.acls) this.target.set(aclKey(acl), acl);
    }
    const { results } = (answer as { response: MirrorResponse }).response;
    return change.acls.map((acl) => results[acls.indexOf(acl)] ?? rejected(kafkaErrors.POLICY_VIOLATION, "a tenant"));
  }
}
