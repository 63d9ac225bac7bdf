import { randomBytes } from "node:crypto";
import path from "node:path";
import type { FolderLock } from "#adapters/folder-lock.ts";
import { addressText } from "#base/address-text.ts";
import { type Clock, every, type Timer } from "#base/clock.ts";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import type { ConfigMap } from "#contract/config-values.ts";
import {
  CLUSTER_FILE,
  type ClusterFile,
  IDENTITY_FILE,
  type Identity,
  type LocalPorts,
  readClusterFile,
  readIdentity,
  writeIdentity,
} from "../local/cluster-file.ts";
import { type ControllerAt, controllerStanding } from "../local/controller-client.ts";
import { boundLog, makeFolder, removeFile } from "../local/files.ts";
import { lockDataDirectory } from "../local/directory-lock.ts";
import { credentialsIn } from "../local/tls-files.ts";
import { adoptableProcesses, rejectLocked, rejectOldProcesses, rejectStray } from "./adoption.ts";
import { applyNodes } from "./apply-nodes.ts";
import type { ControlledCluster } from "./broker-control.ts";
import { clusterConfig } from "./cluster-config.ts";
import { ClusterProcesses } from "./cluster-processes.ts";
import { ClusterToken } from "./cluster-token.ts";
import { type HeapFlags, heapFlagsOf, memoryLimitBytes, NO_HEAP_FLAGS } from "./container.ts";
import { CLUSTER_NAME_DEFAULT, identityOf } from "./directory-identity.ts";
import { KeptFiles } from "./kept-files.ts";
import { checkProtocolNames, LOCAL_HOST } from "./listener-plan.ts";
import { backupIdentityOf } from "./local-backup.ts";
import { LocalAccess } from "./local-access.ts";
import { LocalListeners } from "./local-listeners.ts";
import { LocalMoves } from "./local-moves.ts";
import type { LocalOptions } from "./local-options.ts";
import { LocalRestore } from "./local-restore.ts";
import { type Applied, LocalTopics } from "./local-topics.ts";
import { LocalScaling, rejectScaleDown } from "./local-scaling.ts";
import { LocalSettings } from "./local-settings.ts";
import { LocalStore } from "./local-store.ts";
import { OptionsFiles } from "./options-files.ts";
import { firstPorts } from "./port-plan.ts";
import { type PlannedCluster, processesOf } from "./process-options.ts";
import { type ClusterLinks, whenRegistered } from "./registration.ts";
import { StandingNotices } from "./standing-notices.ts";
import { startWarnings } from "./start-warnings.ts";

interface LocalEndpoints {
  readonly clock: Clock;
  /** One line for people. */
  say(line: string): void;
  /** Called before the process of this log file starts or is adopted. */
  readonly onLogFile: (file: string) => void;
}

export interface Ready {
  readonly bootstrap: string;
  /** Base URLs of the HTTP API; none when it is not served. */
  readonly api: readonly string[];
  /** File with settings for Kafka clients; null when they need none. */
  readonly clientConfig: string | null;
  readonly applied: readonly Applied[];
}

const BROKERS_DEFAULT = 3;
const LOG_BYTES_MAX = 32 * 1024 * 1024;
const POLL_AGAIN_MS = 5000;

/**
 * The lifecycle of a cluster on this machine: the order of the steps that start it, keep it running and stop it. Its
 * data, logs and `cluster.json` are in one directory, which belongs to one `LocalCluster` at a time. The cluster's
 * processes outlive this one when it is killed; the next one on the same directory adopts them.
 */
export class LocalCluster {
  readonly #clock: Clock;
  readonly #say: (line: string) => void;
  readonly #options: LocalOptions;
  #lock: FolderLock | null = null;
  #clusterId = "";
  #name = "";
  readonly #token: ClusterToken;
  readonly #kept: KeptFiles;
  readonly #notices: StandingNotices;
  readonly #settings: LocalSettings;
  readonly #access: LocalAccess;
  readonly #listeners: LocalListeners;
  readonly #store: LocalStore;
  readonly #restore: LocalRestore;
  readonly #links: ClusterLinks;
  readonly #scaling: LocalScaling;
  readonly #topics: LocalTopics;
  readonly #moves: LocalMoves;
  readonly #optionsFiles: OptionsFiles;
  readonly #processes: ClusterProcesses;
  #heapFlags: HeapFlags = NO_HEAP_FLAGS;
  #config: ConfigMap = {};
  #trouble = "";
  #ports: LocalPorts = { controller: 0, kafka: [], http: [], api: [] };
  #startFault: ((error: TidemarkError) => void) | null = null;
  #pollTimer: Timer | null = null;
  #isStopping = false;
  #isMovingData = false;

  constructor(ports: LocalEndpoints, options: LocalOptions) {
    this.#clock = ports.clock;
    this.#say = (line) => ports.say(line);
    this.#options = options;
    this.#kept = new KeptFiles({ clock: ports.clock, say: this.#say });
    this.#token = new ClusterToken(options.folder);
    this.#optionsFiles = new OptionsFiles(options.folder, this.#kept);
    this.#notices = new StandingNotices(options.folder, this.#say);
    this.#settings = new LocalSettings(options, this.#say);
    this.#access = new LocalAccess(options, this.#say);
    this.#listeners = new LocalListeners(options, this.#say);
    this.#store = new LocalStore(options.store, this.#say);
    this.#links = {
      clock: ports.clock,
      say: this.#say,
      controller: () => this.#controllerAt(),
      isStopping: () => this.#isStopping,
    };
    this.#processes = new ClusterProcesses(options, this.#optionsFiles, {
      ...this.#links,
      onLogFile: ports.onLogFile,
      prepare: () => this.#prepare(),
      beforeRestart: () => this.#repairTls(),
      onChange: () => this.#writeClusterFile(),
      isStarting: () => this.#startFault !== null,
      failStart: (error) => this.#startFault?.(error),
    });
    this.#scaling = new LocalScaling(options.folder, this.#links);
    this.#topics = new LocalTopics(options.resources?.topics ?? [], this.#links);
    this.#moves = new LocalMoves(options, this.#settings, {
      ...this.#links,
      store: (changed) => this.#optionsFiles.updateController(changed),
    });
    this.#restore = new LocalRestore(options.restore, {
      clock: ports.clock,
      directory: options.folder,
      isTemporary: options.isTemporary,
      identityFile: this.#path(IDENTITY_FILE),
      say: this.#say,
      isStopping: () => this.#isStopping,
    });
  }

  /** Its restore has failed before it created anything. */
  get hasFailedEmpty(): boolean {
    return this.#restore.hasFailedEmpty;
  }

  get controlled(): ControlledCluster {
    return { ...this.#links, brokers: this.#processes.brokers };
  }

  get bootstrap(): string {
    return this.#listeners.bootstrap(firstPorts(this.#ports, this.#scaling.desired));
  }

  get #apiUrls(): string[] {
    const host = this.#listeners.apiHost;
    return this.#ports.api.map((port) => `${this.#access.scheme}://${addressText({ host, port })}`);
  }

  /**
   * Starts or adopts everything; resolves once every broker is registered and every Topic applied. After a rejection
   * `stop` still cleans up.
   * @throws TidemarkError FOLDER_IN_USE, FOLDER_OF_ANOTHER_CLUSTER, PORT_IN_USE, BAD_INPUT, REFUSED, DISK_….
   */
  async start(): Promise<Ready> {
    const { folder } = this.#options;
    makeFolder(folder);
    this.#lock = (await lockDataDirectory(folder)) ?? (await rejectLocked(folder));
    for (const part of ["logs", "run"]) makeFolder(path.join(folder, part));
    const { resources } = this.#options;
    const identity = identityOf({ ...this.#options, name: resources?.cluster?.metadata.name, say: this.#say });
    this.#settings.plan(identity);
    const running = readClusterFile(this.#path(CLUSTER_FILE));
    const ours = running?.clusterId === identity?.clusterId ? running : null;
    const adoptable = await adoptableProcesses(ours, (id) => this.#optionsFiles.pathOf(id));
    if (ours !== null && adoptable.size > 0) await rejectOldProcesses(folder, ours, adoptable);
    // Commands would take the file of a killed cluster as a sign that this start is complete.
    if (ours !== null && adoptable.size === 0) removeFile(this.#path(CLUSTER_FILE));
    this.#token.loadOrCreate({ isRunning: adoptable.size > 0 });
    if (this.#options.recovers && adoptable.has(-1)) rejectStray(-1, running?.controller.pid, "and does not recover");
    await this.#plan(identity, adoptable);
    const { hosts, configured: listeners } = this.#listeners;
    const tls = { isRunning: adoptable.size > 0, name: this.#name, hosts };
    const clientConfig = await this.#access.begin(tls, this.bootstrap);
    const planned = {
      brokers: this.#ports.kafka.length,
      config: this.#settings.config,
      access: this.#access,
      listeners,
    };
    for (const warning of startWarnings(this.#options, planned)) this.#say(`warning: ${warning}`);
    const fault = new Promise<never>((_resolve, reject) => {
      this.#startFault = reject;
    });
    fault.catch(() => {});
    this.#processes.create(processesOf(this.#options, this.#planned), this.#heapFlags);
    this.#processes.startOrAdopt(running, adoptable);
    const frozen = this.#processes.watchFrozen(POLL_AGAIN_MS);
    this.#pollTimer = every(this.#clock, POLL_AGAIN_MS, () => {
      this.#boundLogs();
      // The start applies the users itself, and prints what it did.
      if (this.#startFault === null) void this.#unlessRefused(() => this.#watchRunning());
      // Who leaves dead brokers dead may have frozen one on purpose, in a debugger.
      if (this.#options.restarts) void frozen.look();
    });
    await Promise.race([fault, whenRegistered(this.#processes.members, this.#options, this.#links)]);
    // Recovery is requested once: a controller that restarts later must not recover again.
    if (this.#options.recovers) this.#optionsFiles.updateController({ recover: false });
    if (adoptable.has(-1)) await this.#moves.send();
    this.#store.remember(this.#path(IDENTITY_FILE));
    this.#isMovingData = this.#restore.isActive || this.#processes.brokers.length > this.#scaling.desired;
    if (this.#isMovingData) this.#writeClusterFile();
    // Users and Topics adopt what is restored, so they must not be created first.
    await Promise.race([fault, this.#restore.reach("Loading", () => this.#controllerAt())]);
    const users = await Promise.race([fault, this.#renewAccess()]);
    await Promise.race([fault, this.#restore.reach("CopyingHistory", () => this.#controllerAt())]);
    const nodes = await Promise.race([fault, applyNodes(this.#controllerAt(), resources?.cluster?.spec)]);
    // A demotion that the spec no longer requests would block the scale-down.
    await Promise.race([fault, this.#moves.demotions.apply()]);
    await Promise.race([fault, this.#scaleDown()]);
    const topics = await Promise.race([fault, this.#topics.apply()]);
    const schemas = await Promise.race([fault, this.#applySchemas()]);
    await this.#scaling.rebalance();
    this.#startFault = null;
    this.#writeClusterFile();
    const applied = [...nodes, ...topics, ...users, ...schemas];
    return { bootstrap: this.bootstrap, api: this.#apiUrls, clientConfig, applied };
  }

  async #applySchemas(): Promise<readonly Applied[]> {
    const { resources } = this.#options;
    if (resources === null || resources.schemas.length === 0) return [];
    const { applySchemas } = await import("./local-schemas.ts");
    return applySchemas(resources, this.#processes.brokers[0]!.url, this.#links);
  }

  #renewAccess(): Promise<readonly Applied[]> {
    const registryUrl = this.#options.hasSchemaRegistry ? this.#apiUrls[0] : undefined;
    const at = { clusterId: this.#clusterId, bootstrap: this.bootstrap, registryUrl };
    return this.#access.renew(this.#controllerAt(), at);
  }

  async #scaleDown(): Promise<void> {
    if (this.#processes.brokers.length > this.#scaling.desired) await this.#topics.fitInto(this.#scaling.desired);
    if (!(await this.#scaling.shrink((id) => this.#processes.stopBroker(id)))) return;
    this.#processes.shrinkTo(this.#scaling.desired);
    this.#ports = firstPorts(this.#ports, this.#scaling.desired);
    const file = this.#path(IDENTITY_FILE);
    const identity = readIdentity(file);
    if (identity !== null && identity !== "unreadable") writeIdentity(file, { ...identity, ports: this.#ports });
    this.#optionsFiles.updateController({ brokers: this.#listeners.brokerAddresses(this.#ports) });
    this.#writeClusterFile();
  }

  /**
   * Restores the files that every process reads when it starts, if they are missing or damaged.
   * @throws TidemarkError DISK_FULL, DISK_FAILED
   */
  #prepare(): void {
    const { folder } = this.#options;
    // A disk that is not mounted leaves an empty folder: a cluster must not begin anew in it.
    if (readIdentity(this.#path(IDENTITY_FILE)) === null) {
      throw new TidemarkError("DISK_FAILED", `${folder} is missing or empty; restore it, or stop this \`tidemark up\``);
    }
    for (const part of ["logs", "run"]) makeFolder(this.#path(part));
    this.#token.restore();
  }

  /** `#prepare` reports a missing or empty directory, which must not get a new CA. */
  async #repairTls(): Promise<void> {
    if (readIdentity(this.#path(IDENTITY_FILE)) !== null) await this.#access.renewTls({ checksKey: true });
  }

  /** Starts every broker that is down (`--no-restart` leaves them so). */
  startDead(): void {
    void this.#processes.startDead();
  }

  /** Stops the processes cleanly. Safe to call at any time after `start`. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    this.#pollTimer?.cancel();
    await this.#processes.stop();
    this.#release();
  }

  /** Ends every process at once; a crash, as far as they are concerned. */
  kill(): void {
    this.#isStopping = true;
    for (const member of this.#processes.members) member.process.kill();
    this.#release();
  }

  /** Kills every process, and waits until all have exited. Only for data that will be discarded. */
  async discard(): Promise<void> {
    this.#isStopping = true;
    this.#pollTimer?.cancel();
    await Promise.all(this.#processes.members.map(({ process }) => process.stop(0)));
    await this.#restore.abandon(this.#clusterId);
    this.#release();
  }

  #release(): void {
    if (this.#lock === null) return;
    this.#kept.stop();
    if (this.#processes.controller !== null) void this.#unlessRefused(() => removeFile(this.#path(CLUSTER_FILE)));
    void this.#lock.release();
    this.#lock = null;
  }

  #path(...parts: string[]): string {
    return path.join(this.#options.folder, ...parts);
  }

  #controllerAt(): ControllerAt {
    const url = `http://${LOCAL_HOST}:${this.#ports.controller}`;
    return { url, token: this.#token.value, credentials: credentialsIn(this.#options.folder) };
  }

  async #plan(identity: Identity | null, adoptable: ReadonlySet<number>): Promise<void> {
    const { resources, isContainer, isTemporary, consolePort } = this.#options;
    const before = identity?.ports ?? null;
    const spec = resources?.cluster?.spec;
    const desired =
      this.#options.brokers ?? spec?.replicas ?? before?.kafka.length ?? (isContainer ? 1 : BROKERS_DEFAULT);
    const had = before?.kafka.length ?? 0;
    if (desired < had && !this.#options.mayScaleDown) rejectScaleDown(this.#options.folder, { had, desired });
    // An invalid config must be rejected before the identity remembers it.
    const isForTests = isTemporary || isContainer;
    this.#config = clusterConfig(this.#settings.config, { brokers: desired, isForTests, isTemporary });
    // Surplus brokers run until they are drained.
    const brokers = Math.max(had, desired);
    if (isContainer) this.#heapFlags = heapFlagsOf(memoryLimitBytes(), { brokers, hasConsole: consolePort !== null });
    const addresses = await this.#listeners.plan(identity, { brokers, adoptable });
    this.#ports = addresses.ports;
    this.#clusterId = identity?.clusterId ?? randomBytes(16).toString("base64url");
    this.#name = identity?.name ?? resources?.cluster?.metadata.name ?? CLUSTER_NAME_DEFAULT;
    const known = { clusterId: this.#clusterId, name: this.#name, ...addresses };
    const access = this.#access.plan(resources, identity, { isHttpSecure: this.#settings.isHttpSecure });
    checkProtocolNames(this.#listeners.configured, this.#access.protocols);
    const store = await this.#store.plan(identity, { clusterId: this.#clusterId, isRunning: adoptable.size > 0 });
    const backup = { ...backupIdentityOf(this.#options.backup, identity), ...this.#restore.identityField };
    this.#scaling.plan({ had, desired });
    writeIdentity(this.#path(IDENTITY_FILE), {
      ...known,
      ...access,
      ...this.#settings.identityField,
      ...store,
      ...backup,
    });
  }

  get #planned(): PlannedCluster {
    return {
      clusterId: this.#clusterId,
      name: this.#name,
      ports: this.#ports,
      config: this.#config,
      settings: this.#settings,
      token: this.#token,
      access: this.#access,
      listeners: this.#listeners,
      moves: this.#moves,
      store: this.#store,
      restore: this.#restore,
    };
  }

  #writeClusterFile(): void {
    const { controller } = this.#processes;
    if (controller === null || this.#lock === null) return;
    const api = this.#apiUrls;
    this.#kept.write(this.#path(CLUSTER_FILE), {
      bootstrap: this.bootstrap,
      clusterId: this.#clusterId,
      ...(this.#options.hasSchemaRegistry && { schemaRegistry: api[0]! }),
      supervisor: { pid: process.pid },
      controller: { pid: controller.process.pid, url: controller.url, incarnation: controller.incarnation },
      brokers: this.#processes.brokers.map((broker, id) => ({
        id,
        pid: broker.process.pid,
        incarnation: broker.incarnation,
        kafka: `${LOCAL_HOST}:${this.#ports.kafka[id] ?? 0}`,
        http: broker.url,
        ...(api[id] === undefined ? {} : { api: api[id] }),
      })),
      ...(this.#startFault === null ? {} : { isStarting: true, ...(this.#isMovingData && { isMovingData: true }) }),
    } satisfies ClusterFile);
  }

  /** Repairs the files of a running cluster, and reports changes of its health. */
  async #watchRunning(): Promise<void> {
    if (readIdentity(this.#path(IDENTITY_FILE)) !== null) {
      this.#token.restore();
      await this.#access.renewTls({ checksKey: false });
      if (!this.#isStopping) this.#writeClusterFile();
    }
    const standing = await controllerStanding(this.#controllerAt());
    this.#notices.update(standing);
    if (!this.#isStopping) this.#restore.onStatus(standing?.restore);
    if (standing?.condition === "blocked" || this.#isStopping) return;
    await this.#renewAccess();
    await this.#scaling.rebalance();
    await this.#moves.refresh();
    await this.#topics.continueMoves();
  }

  #boundLogs(): void {
    for (const { process } of this.#processes.members) {
      void this.#unlessRefused(() => boundLog(process.options.logFile, LOG_BYTES_MAX));
    }
  }

  /** For what may as well not be done: says once why the disk refuses it. */
  async #unlessRefused(act: () => void | Promise<void>): Promise<void> {
    try {
      await act();
    } catch (error) {
      if (!isTidemarkError(error)) throw error;
      if (error.message !== this.#trouble) this.#say(`warning: ${error.message}`);
      this.#trouble = error.message;
    }
  }
}
