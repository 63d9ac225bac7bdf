import { controllerEpoch } from "#base/ids.ts";
import type { ClusterControl } from "../../ports/cluster-control.ts";
import type { ClusterOverview, ClusterUpdate } from "../../ports/cluster-overview.ts";
import { type Kind, objectNameOf } from "../../ports/kubernetes.ts";
import { intervalWarningOf } from "../../resources/backup.ts";
import { type ClusterResource, isPaused } from "../../specs/custom-resources.ts";
import { hasUsers } from "../../specs/admin-user.ts";
import { configuredListeners, mountedEndpoints } from "../../specs/listener-endpoints.ts";
import { namesOf, RECOVER_ANNOTATION } from "../../specs/naming.ts";
import { securedCluster } from "../../specs/secured-cluster.ts";
import type { Caches } from "../caches.ts";
import { type ConditionState, conditionOf } from "../conditions.ts";
import { isHeartbeatDue } from "../heartbeat.ts";
import type { ReconcilerPorts } from "../ports.ts";
import { hasStatusChanged, StatusWriter } from "../status-writer.ts";
import { timestamp } from "../../resources/timestamp.ts";
import { RETRY, type Reconciled } from "../work-queue.ts";
import { ActionRunner } from "./actions/action-runner.ts";
import type { Action } from "./actions/actions.ts";
import { ApplyMemory } from "./actions/apply-memory.ts";
import { AccountKeys } from "./security/account-keys.ts";
import { writeAdminClientFiles } from "./security/admin-client-files.ts";
import { ensureAdminUser, type VerifiedPassword } from "./security/admin-user.ts";
import { deferredSourcesWarning } from "./security/kept-sources.ts";
import { GroupAclsNotice, superUsersWarningOf } from "./security/group-acls.ts";
import { apiSourcesWarning, assumedSecurityWarning, noAuthenticationWarning } from "./security/level-warnings.ts";
import { ClusterCertificates } from "./certificates/certificates.ts";
import { ClientCa } from "./certificates/client-ca.ts";
import { ReconciledConsole } from "./console/reconciled-console.ts";
import { demotionEvents, demotionFieldsOf } from "./demotion/demotion-status.ts";
import { ShownProgress } from "./demotion/shown-progress.ts";
import { ShownSuspects } from "./demotion/shown-suspects.ts";
import { ReconciledMirror } from "./mirror/reconciled-mirror.ts";
import { newerBackupExistsOf } from "./status/backup-status.ts";
import { balancingEvent, hotPartitionWarning } from "./status/balancing-status.ts";
import { clusterStatus, inactiveControllerOf, type StatusFacts } from "./status/cluster-conditions.ts";
import type { ClusterObserved, OperatorSettings } from "./observation/cluster-observed.ts";
import { ClusterObserver } from "./observation/cluster-observer.ts";
import { type ClusterFacts, planCluster } from "./plans/cluster-plan.ts";
import { ControlLink } from "./control-link.ts";
import { isGrowthNear } from "./plans/growth-plan.ts";
import { planHold } from "./plans/hold-plan.ts";
import type { NodeRacks } from "./observation/node-racks.ts";
import { type CertificatesObserved, ListenerCertificates } from "./certificates/listener-certificates.ts";
import { recoveryRefusal } from "./status/recovery-request.ts";
import { deadLetterWarning } from "./status/dead-letter-warning.ts";
import { setAsideWarning } from "./status/set-aside-warning.ts";
import { declinedCondition, statusBeforeTakeover } from "./status/takeover-status.ts";
import { SecretWriter } from "./certificates/secret-writer.ts";
import { presentReplicasOf, updateRevisionOf } from "./plans/stateful-set-plan.ts";
import { temporaryClaims } from "./volumes/outdated-volumes.ts";

/** Polling interval while an operation is in progress that no watch reports. */
const WAITING_MS = 2000;
/** Polling interval while another Cluster rolls first, clients' DNS caches expire, or brokers' reports are awaited. */
const TURN_MS = 5000;
/** Polling interval for user-supplied certificates, whose Secrets are not watched. */
const FOREIGN_MS = 10_000;
/** Interval at which a Cluster is reconciled even without a watch event. */
const RESYNC_MS = 30_000;
/** A controller that takes longer than this to start has a problem, and the status says so. */
const TAKEOVER_MS = 15_000;
/** While one of these kinds cannot be read, the brokers' state is unknown, so the operator changes nothing. */
const SEEN_FIRST: readonly Kind[] = ["Cluster", "StatefulSet", "Pod", "Service", "ConfigMap", "PersistentVolumeClaim"];
/** Prefix of the keys in `#refusals` for kinds that cannot be read. */
const READING = "reading objects of kind ";

export interface ReconciledClusterOptions {
  /** Uid of the Cluster. A Cluster that is deleted and recreated has a new uid. */
  readonly uid: string;
  readonly settings: OperatorSettings;
  /** The cluster's controller has committed something. */
  readonly onClusterUpdate: (clusterUpdate: ClusterUpdate) => void;
  readonly nodeRacks: NodeRacks;
}

/**
 * Reconciles one Cluster: its Kubernetes objects, its controller and its status. State that is kept between two
 * reconciles is lost with the process, and the next operator must work without it.
 */
export class ReconciledCluster {
  readonly uid: string;
  readonly #ports: ReconcilerPorts;
  readonly #caches: Caches;
  readonly #link: ControlLink;
  readonly #certificates: ClusterCertificates;
  readonly #listenerCertificates: ListenerCertificates;
  readonly #clientAuthority: ClientCa;
  readonly #accountKeys: AccountKeys;
  readonly #groupAcls: GroupAclsNotice;
  readonly #console: ReconciledConsole;
  readonly #mirror: ReconciledMirror;
  readonly #observer: ClusterObserver;
  readonly #runner: ActionRunner;
  readonly #status: StatusWriter;
  /** Errors of requests that the API server or the controller rejected, by action key. */
  readonly #refusals = new Map<string, string>();
  /** The message of the last warning Event, by reason, so that the Event is not repeated. */
  readonly #answers = new Map<string, string>();
  readonly #suspects = new ShownSuspects();
  readonly #demotionProgress = new ShownProgress();
  #adminPassword: VerifiedPassword | null = null;
  #balancedLayout: string | null = null;
  readonly #sinceMs: number;
  readonly #version: string;

  constructor(ports: ReconcilerPorts, caches: Caches, options: ReconciledClusterOptions) {
    const { uid, settings, onClusterUpdate, nodeRacks } = options;
    this.uid = uid;
    this.#ports = ports;
    this.#caches = caches;
    const { security, clientDnsCacheMs } = settings;
    this.#link = new ControlLink(ports, caches, {
      refusals: this.#refusals,
      onClusterUpdate,
      security,
      clientDnsCacheMs,
      images: settings,
    });
    const writer = new SecretWriter(ports, caches, this.#refusals);
    this.#certificates = new ClusterCertificates(ports, caches, writer);
    this.#listenerCertificates = new ListenerCertificates(ports, caches, writer);
    this.#clientAuthority = new ClientCa(ports, caches, writer);
    this.#accountKeys = new AccountKeys(ports, caches, this.#refusals);
    this.#groupAcls = new GroupAclsNotice(ports);
    this.#console = new ReconciledConsole(ports, caches, writer);
    this.#mirror = new ReconciledMirror(ports, caches);
    this.#observer = new ClusterObserver(ports, caches, { nodeRacks, settings });
    this.#runner = new ActionRunner(ports, caches, { applied: new ApplyMemory(), refusals: this.#refusals });
    this.#status = new StatusWriter(ports);
    this.#sinceMs = ports.clock.monotonic();
    this.#version = settings.version;
  }

  /** Stops listening to the controller's commits. The controller keeps running. */
  close(): void {
    this.#link.close();
  }

  async startController(cluster: ClusterResource): Promise<void> {
    await this.#link.update(cluster);
  }

  async reconcile(read: ClusterResource): Promise<Reconciled> {
    const latest = this.#status.latest(read);
    // The controller comes first: it must elect leaders even if the rest of the reconcile fails.
    const isControlled = await this.#link.update(latest);
    const unread = this.#unreadIn(objectNameOf(latest).namespace);
    if (unread === null) return { requeueAfterMs: WAITING_MS / 8, hasFailed: false };
    return (await this.#awaitTakeover(latest)) ?? this.#reconcileObjects(latest, { isControlled, unread });
  }

  /**
   * The operator writes nothing but the status until it knows that no broker runs an unsupported release (ADR 21).
   * @returns null if the Cluster may be reconciled.
   */
  async #awaitTakeover(cluster: ClusterResource): Promise<Reconciled | null> {
    const { control, hasForeignBrokers } = this.#link;
    if (control === null || control.condition === "active") return null;
    const { clock } = this.#ports;
    const overview = await control.overview();
    const { takeoverRefusal: refusal } = overview;
    const isEarly = clock.monotonic() - this.#sinceMs < TAKEOVER_MS;
    // Without metadata, only the brokers' registrations show their release, and those take a moment to arrive.
    const isUndecided = !control.hasStarted || (isEarly && overview.condition === "blocked");
    // Only a full reconcile writes the version, so this version of the operator has passed this check before.
    const isKnown = cluster.status?.["version"] === this.#version;
    if (refusal === undefined && (isKnown || !hasForeignBrokers || !isUndecided)) return null;
    const waiting = { requeueAfterMs: WAITING_MS, hasFailed: false };
    const inactive = isEarly ? null : inactiveControllerOf(overview, { cluster, host: this.#observer.hostOf(control) });
    const ready = refusal === undefined ? inactive : declinedCondition(refusal);
    if (ready === null || overview.condition === "ended") return waiting;
    // StatusWriter emits an Event only for a condition that has changed.
    if (conditionOf(cluster, "Ready") === undefined) this.#answer(cluster, ready.reason, refusal ?? null);
    const now = timestamp(clock.now());
    const status = statusBeforeTakeover(cluster, ready, now);
    if (!hasStatusChanged(cluster, status) && !isHeartbeatDue(cluster, clock.now())) return waiting;
    return (await this.#status.write(cluster, { ...status, lastHeartbeatTime: now })) === "written" ? waiting : RETRY;
  }

  async #reconcileObjects(
    latest: ClusterResource,
    { isControlled, unread }: { isControlled: boolean; unread: ReadonlySet<Kind> },
  ): Promise<Reconciled> {
    const cluster = await this.#clientAuthority.fill(securedCluster(latest, this.#link.security?.level));
    // Until its security level is known, a listener could admit every client, or none.
    if (cluster === null) return RETRY;
    const { control, isPreceded, security } = this.#link;
    const rebalance = { rebalanceLeft: this.#runner.rebalanceLeft, balancedLayout: this.#balancedLayout };
    const memory = { refusals: this.#refusals, ...rebalance, isPreceded, security: security?.level ?? null };
    const hasCertificate = isControlled && (await this.#certificates.ensure(cluster));
    await this.#accountKeys.ensure(cluster);
    const seen = await this.#observer.look(cluster, { unread, control, memory, hasCertificate });
    const hold = planHold({ ...seen, applied: latest, tokenSecret: this.#link.tokenSecret });
    // A Cluster of an unknown level counts as Secure, but must not get the Secrets of that level.
    const isLevelKnown = security !== null || latest.spec.security !== undefined;
    const mayWrite = isControlled && isLevelKnown && hold.conditionState === null;
    const certificates = await this.#ensureListenerCertificates(seen, mayWrite);
    const observed = { ...seen, hold, certificates };
    const { actions, facts } = planCluster(observed);
    const lacksCertificate = isControlled && !hasCertificate && !isPaused(cluster) && !unread.has("Secret");
    let hasFailed = (!isControlled && !isPreceded) || lacksCertificate;
    this.#answer(cluster, "RecordsSetAside", setAsideWarning(observed.status?.brokers ?? []));
    this.#answer(cluster, "DeadLettersWaiting", deadLetterWarning(observed.status?.brokers ?? []));
    this.#answer(cluster, "HotPartition", hotPartitionWarning(observed.status?.balancing));
    this.#answer(cluster, "NewerBackupExists", newerBackupExistsOf(cluster, observed.status)?.message ?? null);
    const { conditionState: storage } = facts.storage;
    this.#answer(cluster, "CannotGrow", storage.reason === "CannotGrow" ? storage.message : null);
    this.#answer(cluster, "IntervalExceedsWindow", intervalWarningOf(cluster.spec.backup));
    this.#warnOfSecurity(observed, facts);
    if (!isPaused(cluster) && control !== null) {
      await this.#recoverIfAsked(observed, control);
      await this.#groupAcls.update(cluster, control);
      this.#answer(cluster, "ReplaceRefused", facts.replace.kind === "refused" ? facts.replace.message : null);
      this.#answer(cluster, "PrefixConflict", observed.status?.backup?.conflict?.message ?? null);
      hasFailed = (await this.#runner.run(possible(actions, unread), observed, control)) || hasFailed;
      if (this.#runner.rebalanceLeft === 0) this.#balancedLayout = facts.scale.layout ?? this.#balancedLayout;
      hasFailed = (isLevelKnown && (await this.#ensureAdminUser(observed, control, latest))) || hasFailed;
    }
    const consoleStatus = await this.#console.reconcile(observed, facts.served, control);
    const mirroring = await this.#mirror.reconcile(observed, facts.served, control);
    const nowMs = this.#ports.clock.monotonic();
    const demotions = demotionFieldsOf(observed, {
      suspects: this.#suspects.update(observed.status?.suspects ?? [], nowMs),
      progress: this.#demotionProgress.update(observed.status?.demotionProgress ?? [], nowMs),
    });
    const isWritten = await this.#writeStatus(observed, { ...facts, console: consoleStatus, mirroring, demotions });
    // A replacement must keep polling, because an autoscaler removes its free node during a long backoff.
    const isReplacing = facts.replacement.conditionState?.status === "True";
    if ((hasFailed && !isReplacing) || !isWritten) return RETRY;
    const rests = [restOf(observed, facts), componentRestOf(consoleStatus?.ready ?? null), componentRestOf(mirroring)];
    if (isGrowthNear(observed, facts.storage)) rests.push(TURN_MS);
    return { requeueAfterMs: Math.min(...rests), hasFailed: false };
  }

  #warnOfSecurity(observed: ClusterObserved, { served }: ClusterFacts): void {
    const { cluster, hold } = observed;
    this.#answer(cluster, "SuperUsersMisconfigured", superUsersWarningOf(cluster));
    this.#answer(cluster, "SecurityAssumed", assumedSecurityWarning(cluster, this.#link.security));
    // The others describe the effects of the spec, which a hold does not apply.
    if (hold.conditionState !== null) return;
    this.#answer(cluster, "NoAuthentication", noAuthenticationWarning(cluster));
    this.#answer(cluster, "HttpSourcesLimited", apiSourcesWarning(cluster));
    this.#answer(cluster, "SourcesDeferred", deferredSourcesWarning(served, observed));
  }

  #ensureListenerCertificates(
    {
      cluster,
      claims,
      services,
      pods,
      statefulSet,
      configMap,
      settings,
    }: Omit<ClusterObserved, "certificates" | "hold">,
    mayWrite: boolean,
  ): Promise<CertificatesObserved> {
    const brokers = Math.max(
      cluster.spec.replicas + temporaryClaims({ cluster, claims }).length,
      presentReplicasOf({ statefulSet, pods }) ?? 0,
    );
    const hashes = pods.flatMap(({ configHash }) => configHash ?? []);
    const at = { services, pods, brokers, running: configuredListeners(configMap, hashes), domain: settings.domain };
    return this.#listenerCertificates.ensure(cluster, { mounted: mountedEndpoints(configMap), at, mayWrite });
  }

  /** Kinds that cannot be read in this namespace; null while they are being read for the first time. */
  #unreadIn(namespace: string): ReadonlySet<Kind> | null {
    const kinds = this.#caches.unsyncedIn(namespace).filter((kind) => kind !== "Topic" && kind !== "User");
    const failures = new Map(this.#caches.unreadable(namespace).map(({ kind, why }) => [kind, why]));
    if (kinds.some((kind) => !failures.has(kind))) return null;
    for (const key of this.#refusals.keys()) if (key.startsWith(READING)) this.#refusals.delete(key);
    for (const kind of kinds) this.#refusals.set(`${READING}${kind}`, failures.get(kind) ?? "");
    return new Set(kinds);
  }

  /**
   * Emits one warning Event for `refusal`, such as why an annotation is ignored. Null clears the warning.
   */
  #answer(cluster: ClusterResource, reason: string, refusal: string | null): void {
    if (refusal === null) this.#answers.delete(reason);
    else if (this.#answers.get(reason) !== refusal) {
      this.#answers.set(reason, refusal);
      this.#ports.kubernetes.event(cluster, { type: "Warning", reason, message: refusal });
    }
  }

  /** Recovers lost metadata from the brokers' copies, if an annotation requests it. */
  async #recoverIfAsked({ cluster, status }: ClusterObserved, control: ClusterControl): Promise<void> {
    const isAsked = cluster.metadata.annotations?.[RECOVER_ANNOTATION] !== undefined;
    const isBlocked = status?.condition === "blocked";
    const epoch = status?.problem?.newestReported?.controllerEpoch ?? null;
    const refusal = isBlocked ? recoveryRefusal(cluster, epoch) : null;
    this.#answer(cluster, "MetadataNotRecovered", refusal);
    if (!isAsked || !isBlocked || epoch === null || refusal !== null) return;
    const outcome = await control.recover(controllerEpoch(epoch));
    const isDone = outcome.kind === "recovered" || outcome.kind === "notNeeded";
    const message = "reason" in outcome ? outcome.reason : `The metadata was recovered from epoch ${epoch}.`;
    this.#ports.logger.warn("recovery of metadata", { cluster: cluster.metadata.name, outcome: outcome.kind, message });
    const reason = isDone ? "MetadataRecovered" : "MetadataNotRecovered";
    this.#ports.kubernetes.event(cluster, { type: isDone ? "Normal" : "Warning", reason, message });
  }

  /** Creates the admin user of a cluster with authentication. @returns true when that failed. */
  async #ensureAdminUser(
    { cluster, status, hold }: ClusterObserved,
    control: ClusterControl,
    applied: ClusterResource,
  ): Promise<boolean> {
    if (status?.condition !== "active") return false;
    const name = { ...objectNameOf(cluster), name: namesOf(cluster.metadata.name).adminSecret };
    const secret = hasUsers(cluster) ? this.#caches.get("Secret", name) : null;
    const outcome = await ensureAdminUser(cluster, {
      ports: this.#ports,
      control,
      secret,
      verified: this.#adminPassword,
    });
    if (outcome.kind === "done") this.#adminPassword = outcome.verified;
    this.#answer(cluster, "AdminUserMissing", outcome.kind === "failed" ? outcome.message : null);
    // During a hold, the spec does not describe the running listeners.
    if (outcome.kind === "done" && outcome.secret !== undefined && hold.conditionState === null) {
      const options = { kubernetes: this.#ports.kubernetes, caches: this.#caches, secret: outcome.secret };
      this.#answer(cluster, "AdminSecretNotUpdated", await writeAdminClientFiles(applied, options));
    }
    return outcome.kind === "failed";
  }

  /** @returns false when writing failed. */
  async #writeStatus(observed: ClusterObserved, facts: StatusFacts): Promise<boolean> {
    const { cluster } = observed;
    const status = clusterStatus(observed, facts, timestamp(this.#ports.clock.now()));
    // After another operator has taken over, it alone knows the state and writes it.
    const isOthers = observed.status?.condition === "ended" || this.#isTakingOver(observed);
    if (isOthers || !(hasStatusChanged(cluster, status) || isHeartbeatDue(cluster, observed.nowMs))) return true;
    const lastHeartbeatTime = timestamp(observed.nowMs);
    if ((await this.#status.write(cluster, { ...status, lastHeartbeatTime })) !== "written") return false;
    const event = balancingEvent(cluster, observed.status?.balancing);
    if (event !== null) this.#ports.kubernetes.event(cluster, event);
    for (const change of demotionEvents(cluster, status)) this.#ports.kubernetes.event(cluster, change);
    return true;
  }

  /**
   * A controller that has just started has not loaded its metadata yet. Until it has, the previous operator's status
   * is kept, so that conditions do not flap.
   */
  #isTakingOver({ cluster, status, host }: ClusterObserved): boolean {
    const hasStatus = !this.#status.hasWritten && cluster.status?.conditions !== undefined;
    const isStarting = status === null || (status.condition === "starting" && host.breakdown === null);
    return hasStatus && isStarting && this.#ports.clock.monotonic() - this.#sinceMs < TAKEOVER_MS;
  }
}

/** The actions that do not depend on an unreadable kind. */
function possible(actions: readonly Action[], unread: ReadonlySet<Kind>): readonly Action[] {
  if (unread.size === 0) return actions;
  if (SEEN_FIRST.some((kind) => unread.has(kind))) return [];
  return actions.filter((action) => !("object" in action) || !unread.has(action.object.kind as Kind));
}

/** Time until the next reconcile, unless a watch triggers one earlier. */
function restOf(observed: ClusterObserved, { roll, scale, replacement, newAddresses, routes }: ClusterFacts): number {
  const { unread, status, waitsFor, certificates, statefulSet, hold } = observed;
  if (hold.conditionState !== null && unread.size === 0 && status?.condition === "active") return RESYNC_MS;
  // A demotion can last for days, and the commit that ends it triggers a reconcile.
  const isRollIdle = roll.kind === "upToDate" || (roll.kind === "wait" && roll.awaitsDemotion === true);
  const isReplacing = replacement.conditionState !== null && replacement.awaitsDemotion !== true;
  // A roll is polled only once the StatefulSet has an update revision. Until then, a watch event triggers the
  // reconcile.
  const isRolling = !isRollIdle && updateRevisionOf(statefulSet) !== null;
  // Unreadable kinds are polled: when such a kind becomes readable but has no objects, its watch reports nothing.
  const isWaiting = unread.size > 0 || isRolling || scale.conditionState !== null || status?.condition !== "active";
  if (isWaiting || isReplacing) return WAITING_MS;
  if (waitsFor !== null || newAddresses.length > 0 || awaitsReports(status)) return TURN_MS;
  // TLSRoutes and their CRD are not watched.
  if (routes.conditionState !== null && routes.conditionState.status !== "True") return TURN_MS;
  // The waits of healing and of a replacement end without a commit, and Nodes are not watched.
  if ((status.healing?.brokers.length ?? 0) > 0 || observed.volumes.lost.length > 0) return TURN_MS;
  return certificates.isForeign ? FOREIGN_MS : RESYNC_MS;
}

/** Brokers report the progress of backup and restore without a commit, so no update of the controller tells of it. */
function awaitsReports({ backup, restore }: ClusterOverview): boolean {
  const isRestoring = restore !== undefined && (restore.phase === "Pending" || restore.restoringTopicCount > 0);
  return isRestoring || (backup !== undefined && (backup.progress?.window ?? null) === null);
}

/** The Deployments of a console and a mirror, and the Secrets that they refer to, are not watched. */
function componentRestOf(state: ConditionState | null): number {
  if (state === null) return RESYNC_MS;
  return state.reason === "Starting" ? WAITING_MS : FOREIGN_MS;
}
