import { bindingFiles, type ClientAccess } from "#contract/client-access.ts";
import { changeOfUser, type ManagedUser } from "#contract/managed-user.ts";
import type { UserRow } from "#contract/users.ts";
import type { TenantStanding } from "../../ports/cluster-overview.ts";
import { objectKey } from "../../ports/kubernetes.ts";
import { aclsOf } from "../../resources/user-acls.ts";
import { hasCertificate, hasPassword, hasSecret } from "../../resources/user.ts";
import { textIn } from "../../specs/user-secret.ts";
import { isPaused, type UserResource } from "../../specs/custom-resources.ts";
import { type ListenerAccess, listenerAccessOf } from "../../specs/listener-access.ts";
import { namesOf } from "../../specs/naming.ts";
import { isSecurityKnown } from "../../specs/secured-cluster.ts";
import { managedUserOf, verifiersOf } from "./user-requests.ts";
import { problemOf } from "../admin-outcome.ts";
import type { Caches } from "../caches.ts";
import type { Claims } from "../claims.ts";
import { clusterNameOf, selectorOf } from "../cluster-reference.ts";
import { condition } from "../conditions.ts";
import { acceptsDeletions, holderOf, isLive, isOwnerUnread, lineageOf, ownerOf } from "../ownership.ts";
import type { ReconcilerPorts } from "../ports.ts";
import { awaitsRecord, clusterWithLimits, isSecurityRemoved } from "../recorded-security.ts";
import { hasStatusChanged, StatusWriter } from "../status-writer.ts";
import { isTakingOver } from "../taking-over.ts";
import { awaitsLimits, LIMITS_MS } from "../tenant-limits.ts";
import { timestamp } from "../../resources/timestamp.ts";
import { RETRY, type Reconciled } from "../work-queue.ts";
import { type UserOutcome, userStatus } from "./user-conditions.ts";
import { isSecretLost, saltUidOf } from "./user-ownership.ts";
import {
  isOfListener,
  kafkaNameOf,
  keptAcls,
  planUser,
  tenantOf,
  type UserObserved,
  type UserPlan,
} from "./user-plan.ts";
import { type SecretError, UserSecret } from "./user-secret.ts";

const RESYNC_MS = 30_000;
const WAITING_MS = 2000;
const NO_TENANT: TenantStanding = { areLimitsEnforced: false, heldPrefixes: [] };

export interface UserLinks {
  readonly caches: Caches;
  readonly names: Claims<UserResource>;
}

type Outcome = UserOutcome & { readonly isRetried: boolean };
const outcomeOf = (error: SecretError | null, { isBound }: { isBound: boolean }): Outcome => ({
  problem: error?.conditionState ?? null,
  isRetried: error?.isRetried ?? false,
  isBound,
});

const NO_AUTHORITY: SecretError = {
  conditionState: condition("False", "WaitingForCertificate", "The Cluster's client CA has not been created yet."),
  isRetried: true,
};

const UNCONFIRMED: SecretError = {
  conditionState: condition(
    "False",
    "ObjectRefused",
    "The API server did not confirm that this User exists. The operator retries.",
  ),
  isRetried: true,
};

/** What the user authenticates with. */
type Credentials = Pick<ManagedUser, "verifiers" | "keepsPassword">;

/** Where a pod has its token, when it mounts token and Secret as one volume, as docs/how-to/security.md shows. */
const TOKEN_FILE = "/etc/kafka/token";

function loginOf(username: string, access: ListenerAccess, password: string | null): ClientAccess["login"] {
  const [mechanism] = access.mechanisms;
  if (password === null) return { mechanism: "OAUTHBEARER", username, tokenFile: TOKEN_FILE };
  return mechanism === undefined ? null : { mechanism, username, password };
}

/** One User: what its cluster's controller is told of it, its Secret, and its status. */
export class ReconciledUser {
  /** A User that was deleted and applied again has another one. */
  readonly uid: string;
  readonly #ports: ReconcilerPorts;
  readonly #links: UserLinks;
  readonly #status: StatusWriter;
  readonly #secret: UserSecret;
  /** Takes milliseconds to work out. */
  #hashed: { readonly password: string; readonly saltUid: string; readonly verifiers: UserRow["verifiers"] } | null =
    null;

  constructor(ports: ReconcilerPorts, links: UserLinks, uid: string) {
    this.uid = uid;
    this.#ports = ports;
    this.#links = links;
    this.#status = new StatusWriter(ports);
    this.#secret = new UserSecret(ports, links.caches);
  }

  async reconcile(read: UserResource): Promise<Reconciled> {
    if (awaitsRecord(this.#links.caches, read)) return { requeueAfterMs: WAITING_MS, hasFailed: false };
    const observed = await this.#observe(this.#status.latest(read));
    if (isOwnerUnread(this.#links.caches.users, observed.current?.row?.owner, observed.lineage)) {
      return { requeueAfterMs: WAITING_MS, hasFailed: false };
    }
    const plan = planUser(observed);
    const control = this.#ports.controls.get(clusterNameOf(read));
    if (plan.acls.length > 0 && (await awaitsLimits(read, { cluster: observed.cluster, control }))) {
      return { requeueAfterMs: LIMITS_MS, hasFailed: false };
    }
    const outcome =
      plan.blocker === null ? await this.#apply(observed, plan) : await this.#whileBlocked(observed, plan);
    const isWritten = await this.#writeStatus(observed, plan, outcome);
    if (outcome.isRetried || !isWritten) return RETRY;
    const isWaiting = plan.blocker !== null || outcome.problem !== null;
    return { requeueAfterMs: isWaiting ? WAITING_MS : RESYNC_MS, hasFailed: false };
  }

  async #observe(user: UserResource): Promise<UserObserved> {
    const { caches, names } = this.#links;
    const name = clusterNameOf(user);
    const control = this.#ports.controls.get(name);
    const kafkaName = kafkaNameOf(user);
    // Asked first: a user that is read just before the restore creates it would look missing.
    const awaitsRestore = (await control?.read("awaitsRestore")) ?? null;
    const current = (await control?.read("user", kafkaName)) ?? null;
    const acls = [...aclsOf(user.spec, kafkaName), ...(current?.acls ?? []), ...(current?.row?.conditionalAcls ?? [])];
    const named = acls.flatMap((acl) => (acl.resourceType === "TOPIC" ? acl.resourceName : []));
    const rows = (await control?.read("topicRows", [...new Set(named)])) ?? null;
    const topics = new Map(rows?.map((row) => [row.name, row]));
    const cluster = clusterWithLimits(caches, name);
    const lineage = cluster === null || control === null ? null : await lineageOf(cluster, control);
    const { listener } = user.spec;
    const trust = caches.get("ConfigMap", { namespace: name.namespace, name: namesOf(name.name).trust });
    const { namespace = "" } = user.metadata;
    const standing =
      namespace === name.namespace ? NO_TENANT : ((await control?.read("tenantStanding", namespace)) ?? null);
    const login = hasPassword(user.spec) ? "password" : hasCertificate(user.spec) ? "certificate" : "serviceAccount";
    return {
      user,
      conflicts: names.conflictsOf(user),
      cluster,
      current: rows === null || lineage === null || awaitsRestore === null || standing === null ? null : current,
      awaitsRestore: awaitsRestore === true,
      lineage: lineage ?? "",
      namespacesInUse: () => names.namespacesOf(name),
      topics,
      standing: standing ?? NO_TENANT,
      isSecurityRemoved: cluster !== null && isSecurityRemoved(caches, cluster),
      access:
        cluster === null || !isSecurityKnown(cluster)
          ? null
          : listenerAccessOf(cluster, { trust, login, ...(listener === undefined ? {} : { listener }) }),
    };
  }

  async #apply(observed: UserObserved, plan: UserPlan): Promise<Outcome> {
    const { user, cluster, access } = observed;
    if (cluster !== null && isPaused(cluster)) return this.#whilePaused(observed, plan);
    if (!hasSecret(user.spec))
      return outcomeOf(await this.#manage(observed, plan, { verifiers: {} }), { isBound: false });
    const secretRead = await this.#secret.look(user);
    if (secretRead.kind === "error") {
      await this.#keepWithinLimits(observed, plan);
      return outcomeOf(secretRead, { isBound: false });
    }
    const secret = secretRead.value;
    const isBound = secret !== null;
    const password = hasPassword(user.spec) ? await this.#secret.passwordFor(user, secret) : null;
    if (password?.kind === "error") {
      await this.#keepWithinLimits(observed, plan);
      return outcomeOf(password, { isBound });
    }
    if (password !== null)
      await this.#keepUsed(observed, plan, { used: textIn(secret, "password"), next: password.value });
    // Brokers first: until they know a new password, clients go on with the one before.
    const verifiers = password === null ? {} : this.#verifiersOf(observed, password.value);
    const refusal = await this.#manage(observed, plan, {
      verifiers,
      keepsPassword: isSecretLost({ ...observed, secret }),
    });
    if (refusal !== null || access === null) return outcomeOf(refusal, { isBound });
    const certificate = hasCertificate(user.spec) ? await this.#secret.certificateFor(user, secret) : undefined;
    if (certificate === null) return outcomeOf(NO_AUTHORITY, { isBound });
    const username = kafkaNameOf(user);
    const login =
      certificate === undefined
        ? loginOf(username, access, password?.value ?? null)
        : ({ mechanism: "certificate", username, ...certificate } as const);
    const error = await this.#secret.write(user, secret, bindingFiles({ ...access, login }));
    return outcomeOf(error, { isBound: isBound || error === null });
  }

  /**
   * A user that has no listener for now gets and loses rights as ever. A Cluster that lets a namespace in no more cuts
   * its users off. Their Secrets stay, for when it does again.
   */
  async #whileBlocked(observed: UserObserved, plan: UserPlan): Promise<Outcome> {
    const { user, cluster, current, lineage } = observed;
    const { blocker } = plan;
    const { owner, verifiers = {} } = current?.row ?? {};
    const control = this.#ports.controls.get(clusterNameOf(user));
    const unchanged = outcomeOf(null, { isBound: false });
    if (blocker === null || owner === undefined || control === null || cluster === null || isPaused(cluster)) {
      return unchanged;
    }
    // A restored user is adopted only together with its Secret.
    if (isOfListener(blocker.reason) && owner.uid === this.uid) {
      return outcomeOf(await this.#manage(observed, plan, { verifiers }), { isBound: false });
    }
    if (blocker.reason === "TooManyRights") await this.#keepWithinLimits(observed, plan);
    if (blocker.reason !== "NamespaceNotAllowed" || holderOf([user], owner, lineage) === undefined) return unchanged;
    // With a selector, `UserOwners` proves the removal and deletes the user.
    if (selectorOf(cluster) !== undefined) return unchanged;
    if (!(await acceptsDeletions(this.#ports.kubernetes, cluster))) return unchanged;
    const name = kafkaNameOf(user);
    const problem = problemOf(await control.admin({ kind: "removeManagedUser", name, uid: owner.uid }));
    const where = { cluster: objectKey(clusterNameOf(user)), user: name };
    if (problem === null) this.#ports.logger.info("user deleted: its namespace is no longer allowed", where);
    else
      this.#ports.logger.warn("failed to delete a user of a disallowed namespace", {
        ...where,
        why: problem,
      });
    return { problem: null, isBound: false, isRetried: problem !== null };
  }

  /**
   * A User that cannot be applied gets no new password or ACL. It is still bound, so that deleting it deletes its user.
   * And a tenant must not be able to keep ACLs or quotas by breaking its User.
   */
  async #keepWithinLimits(observed: UserObserved, plan: UserPlan): Promise<void> {
    const row = observed.current?.row;
    if (row?.owner?.uid !== this.uid) return;
    await this.#manage(observed, { ...plan, acls: keptAcls(observed) }, { verifiers: row.verifiers });
  }

  /** On a paused Cluster nothing is changed; whether there would be something to change is told. */
  #whilePaused(observed: UserObserved, plan: UserPlan): Outcome {
    const { current } = observed;
    const row = current?.row;
    const wanted = this.#wanted(observed, plan, { verifiers: row?.verifiers ?? {} });
    const isSame =
      row !== undefined && current !== null && changeOfUser(current, wanted, this.#ports.clock.now()) === null;
    const conditionState = condition(
      "False",
      "Paused",
      "The Cluster is paused; the user is updated when the Cluster is resumed.",
    );
    return outcomeOf(isSame ? null : { conditionState, isRetried: false }, { isBound: false });
  }

  #wanted(observed: UserObserved, plan: UserPlan, credentials: Credentials): ManagedUser {
    const { user, current, lineage } = observed;
    const tenant = tenantOf(observed);
    const saltUid = saltUidOf(user, current?.row, lineage);
    return managedUserOf(user.spec, {
      name: kafkaNameOf(user),
      owner: ownerOf(user, lineage),
      acls: plan.acls,
      ...credentials,
      ...(saltUid === this.uid ? {} : { saltUid }),
      ...(tenant === undefined ? {} : { tenant }),
    });
  }

  /**
   * An operator that ended before it could write a new password into the Secret has told it to brokers. They remember
   * one password before the last, and it must be the one that clients use.
   */
  async #keepUsed(
    observed: UserObserved,
    plan: UserPlan,
    { used, next }: { used: string | null; next: string },
  ): Promise<void> {
    const known = observed.current?.row?.verifiers["SCRAM-SHA-256"]?.storedKey;
    if (used === null || used === next || known === undefined) return;
    const isKnown = (password: string): boolean =>
      this.#verifiersOf(observed, password)["SCRAM-SHA-256"]?.storedKey === known;
    if (!isKnown(next) && !isKnown(used)) {
      await this.#manage(observed, plan, { verifiers: this.#verifiersOf(observed, used) });
    }
  }

  /** Tells the controller what is not so yet. @returns what is in the way; null when nothing is. */
  async #manage(observed: UserObserved, plan: UserPlan, credentials: Credentials): Promise<SecretError | null> {
    const { user, current } = observed;
    const { controls, kubernetes, logger, clock } = this.#ports;
    const cluster = clusterNameOf(user);
    const [wanted, nowMs] = [this.#wanted(observed, plan, credentials), clock.now()];
    const control = controls.get(cluster);
    if (current === null || control === null || changeOfUser(current, wanted, nowMs) === null) return null;
    const owner = current.row?.owner;
    const isRebound = owner !== undefined && (owner.uid !== this.uid || owner.lineage !== observed.lineage);
    if (isRebound && !(await isLive(kubernetes, user))) return UNCONFIRMED;
    const response = await control.admin({ kind: "manageUser", user: wanted, nowMs });
    const problem = problemOf(response);
    const where = { cluster: objectKey(cluster), user: wanted.name };
    if (problem !== null) {
      logger.warn("failed to update a user", { ...where, why: problem });
      const message = `The controller rejected the change: ${problem} The operator retries.`;
      return { conditionState: condition("False", "ChangeRefused", message), isRetried: true };
    }
    const isNew = current.row === undefined;
    logger.info(isNew ? "user created" : "user updated", where);
    kubernetes.event(user, {
      type: "Normal",
      reason: isNew ? "UserCreated" : "UserChanged",
      message: isNew ? "The user was created." : "The user's password and ACLs were updated.",
    });
    return null;
  }

  /** With the same salt each time: what has not changed costs no commit, and two passwords can be valid at once. */
  #verifiersOf({ user, current, lineage }: UserObserved, password: string): UserRow["verifiers"] {
    const saltUid = saltUidOf(user, current?.row, lineage);
    if (this.#hashed?.password !== password || this.#hashed.saltUid !== saltUid) {
      this.#hashed = { password, saltUid, verifiers: verifiersOf({ password, saltSeed: saltUid }) };
    }
    return this.#hashed.verifiers;
  }

  /** @returns false when writing failed. */
  async #writeStatus(observed: UserObserved, plan: UserPlan, outcome: UserOutcome): Promise<boolean> {
    const { user, cluster, current } = observed;
    const { clock, controls } = this.#ports;
    const status = userStatus(observed, plan, { ...outcome, now: timestamp(clock.now()) });
    const isStarting = isTakingOver(user, { cluster, isDecided: current !== null, controls, writer: this.#status });
    if (!hasStatusChanged(user, status) || isStarting) return true;
    return (await this.#status.write(user, status)) !== "failed";
  }
}
