// Random histories of ACL rounds. The broker's authorizer judges the access in both clusters.
import { expect, test } from "@jest/globals";
import { seededRandom } from "#base/testing/seeded-random.ts";
import { type AclRow, aclKey } from "#contract/acls.ts";
import { sampleCount } from "#testing/sample.ts";
import { Authorizer } from "../../broker/security/authorizer.ts";
import type { AclPlan } from "../../mirror/metadata/acl-plan.ts";
import { applyAcls } from "../../mirror/metadata/acl-round.ts";
import type { AclFacts } from "../../mirror/metadata/acl-scope.ts";
import { NAMES, TENANT, World } from "./world.ts";

const HISTORIES = Number(process.env["HISTORIES"] ?? sampleCount(400));
const ROUNDS = 12;
const INTERRUPTED = new Error("the process has stopped");

const REQUESTS = ["User:ann", "User:other", TENANT].flatMap((principal) =>
  ["10.0.0.1", "192.0.2.1"].flatMap((host) =>
    (["TOPIC", "GROUP", "TRANSACTIONAL_ID"] as const).flatMap((type) =>
      NAMES.flatMap((name) =>
        (["READ", "WRITE", "DESCRIBE"] as const).map((operation) => ({ principal, host, type, name, operation })),
      ),
    ),
  ),
);
type Request = (typeof REQUESTS)[number];
type Access = (request: Request) => boolean;

function accessOf(acls: Iterable<AclRow>): Access {
  const [rules, authorizer] = [[...acls], new Authorizer([], () => undefined)];
  return (one) => authorizer.rightsOf(rules, one).verdict(one.operation, one.type, one.name).isAllowed;
}

const isDeny = ({ permission }: AclRow): boolean => permission === "DENY";
const isWrite = ({ resourceType, operation }: AclRow): boolean =>
  resourceType !== "GROUP" && ["WRITE", "ALL"].includes(operation);

class History {
  readonly #seed: number;
  readonly #world: World;
  /** What the source has allowed in some round. */
  readonly #given = new Set<Request>();
  #before: AclFacts;

  constructor(seed: number) {
    this.#seed = seed;
    this.#world = new World(seededRandom(seed));
    this.#before = this.#world.facts;
  }

  async round(): Promise<void> {
    const world = this.#world;
    for (let left = world.pick([1, 2, 3]); left > 0; left--) world.change();
    this.#before = world.facts;
    for (const request of REQUESTS.filter(accessOf(world.source))) this.#given.add(request);
    const plan = await this.#apply(world.pick([1, 2, 3, Infinity, Infinity]));
    if (plan === null) return;
    this.#checkRound(plan);
    this.#checkReport(plan);
  }

  /** Null if the round needs more than `requestsMax` requests. */
  async #apply(requestsMax: number): Promise<AclPlan | null> {
    let count = 0;
    try {
      return await applyAcls(this.#world.facts, {
        local: [],
        alter: async (change) => {
          if (count++ >= requestsMax) throw INTERRUPTED;
          const outcomes = this.#world.alter(change);
          this.#checkRequest();
          return outcomes;
        },
      });
    } catch (error) {
      if (error !== INTERRUPTED) throw error;
      return null;
    }
  }

  /** While nothing else changes, the ACLs stop changing. A transactional id follows its topic one round later. */
  async settle(): Promise<AclPlan | null> {
    for (let round = 0; round < 2; round++) await this.#apply(Infinity);
    return this.#apply(Infinity);
  }

  #originOf({ type, name }: Request): string | undefined {
    return type === "TOPIC" ? this.#world.topics.get(name) : type === "GROUP" ? this.#world.groups.get(name) : "id";
  }

  #never<T>(fault: string, candidates: readonly T[], isFault: (one: T) => boolean): void {
    const found = candidates.find(isFault);
    if (found === undefined) return;
    const { source, copied, topics, groups } = this.#before;
    const lists = Object.entries({ source, before: copied, after: this.#world.facts.copied });
    const lines = lists.flatMap(([name, acls]) => acls.map((acl) => `${name}: ${Object.values(acl).join(" ")}`));
    throw new Error([`seed ${this.#seed}: ${fault}`, JSON.stringify({ found, topics, groups }), ...lines].join("\n"));
  }

  /** Holds after every request, so also if a round is interrupted. */
  #checkRequest(): void {
    const [before, now] = [accessOf(this.#before.copied), accessOf(this.#world.target.values())];
    const source = accessOf(this.#world.source);
    const changed = REQUESTS.filter((one) => now(one) !== before(one));
    this.#never("new access that the source does not give", changed, (one) => now(one) && !source(one));
    this.#never("a promoted topic's access has changed", changed, (one) => this.#originOf(one) === "promoted");
  }

  #checkRound({ skipped, kept }: AclPlan): void {
    const { source, copied, topics } = this.#before;
    const [now, inSource] = [accessOf(this.#world.target.values()), accessOf(source)];
    const { allowed = [], denied = [] } = Object.groupBy(REQUESTS, (one) => (now(one) ? "allowed" : "denied"));
    this.#never("access that the source never gave", allowed, (one) => !this.#given.has(one));
    this.#never("access to a local resource", allowed, (one) => this.#originOf(one) === "local");

    const isFollowed = (one: Request): boolean =>
      topics.mirrored.length > 0 && ["mirrored", "source", "id"].includes(this.#originOf(one) ?? "");
    const mayStay = (acl: AclRow): boolean =>
      isWrite(acl) || (acl.resourceType !== "TOPIC" && topics.promoted.length > 0);
    const byKeptGrant = accessOf([...kept.filter((acl) => !isDeny(acl) && mayStay(acl)), ...source.filter(isDeny)]);
    this.#never("revoked access", allowed.filter(isFollowed), (one) => !inSource(one) && !byKeptGrant(one));

    const skippedKeys = new Set(skipped.map(({ acl }) => aclKey(acl)));
    const unskipped = source.filter((acl) => isDeny(acl) || !skippedKeys.has(aclKey(acl)));
    const reported = accessOf([...unskipped, ...skipped.flatMap(({ parts }) => parts), ...kept]);
    const missing = denied.filter(isFollowed);
    this.#never("unreported loss of access", missing, (one) => one.type !== "TRANSACTIONAL_ID" && reported(one));

    // A grant is withdrawn if its Deny cannot be stored.
    const isRejected = ({ host, principal }: AclRow): boolean =>
      host === "not/valid" || (this.#world.hasOldController && principal === TENANT);
    if (source.filter(isDeny).some(isRejected)) return;
    const fenced = accessOf([...copied.filter((acl) => isDeny(acl) || isWrite(acl)), ...source.filter(isDeny)]);
    this.#never("a producer has lost its grant", missing, fenced);
  }

  #checkReport({ acls, removedAcls, skipped, kept }: AclPlan): void {
    const isStored = (acl: AclRow): boolean => this.#world.target.has(aclKey(acl));
    const applied = [...acls, ...kept, ...skipped.flatMap(({ parts }) => parts)];
    this.#never("reported as applied, but not stored", applied, (acl) => !isStored(acl));
    this.#never("reported as not applied, but stored", [...removedAcls, ...skipped.map(({ acl }) => acl)], isStored);
  }
}

test("copied ACLs give no more than the source did, and keep the access of promoted topics and producers", async () => {
  for (let seed = 1; seed <= HISTORIES; seed++) {
    const history = new History(seed);
    for (let round = 0; round < ROUNDS; round++) await history.round();
    expect({ seed, ...(await history.settle()) }).toMatchObject({ seed, acls: [], removedAcls: [] });
  }
}, 300_000);
