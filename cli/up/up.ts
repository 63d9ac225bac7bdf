import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { flushCompileCache } from "node:module";
import { tmpdir } from "node:os";
import path from "node:path";
import { fileURLToPath } from "node:url";
import { nodeClock } from "#adapters/node-clock.ts";
import { isLoopback } from "#base/address-text.ts";
import { every } from "#base/clock.ts";
import { TidemarkError } from "#base/errors.ts";
import type { SecurityLevel } from "../../operator/resources/cluster-security.ts";
import { httpConfigOf } from "../../operator/resources/http-config.ts";
import type { AllConfigRules, Resources } from "../../operator/resources/read.ts";
import { IDENTITY_FILE, type Identity, readIdentity } from "../local/cluster-file.ts";
import { entriesOf, readText, versionOf } from "../local/files.ts";
import { isDataDirectoryLocked } from "../local/directory-lock.ts";
import { launchContextOf, watchParent } from "../local/launch-context.ts";
import { CONSOLE_PORT_DEFAULT } from "../local/console-files.ts";
import type { ConsoleStart } from "../local/console-messages.ts";
import { TEST_SETTINGS_VARIABLE, type TestSettings } from "../local/test-cluster-messages.ts";
import { FAILED, lineFor, withCompleteAdvice } from "../terminal/exit.ts";
import { signalListener, STOP_SIGNALS } from "../terminal/signals.ts";
import { shellCommand } from "#base/shell-command.ts";
import { REGISTRY_OFF } from "#contract/keys/http-keys.ts";
import { ConsoleProcess } from "./console-process.ts";
import { checkVolume } from "./container.ts";
import { CLUSTER_NAME_DEFAULT } from "./directory-identity.ts";
import { recoverRunning } from "./live-recovery.ts";
import { moveAside, replacedCluster, restoreRequestOf } from "./failed-restore.ts";
import { ALL_INTERFACES, hasListeners, type ListenerFlags, LOCAL_HOST } from "./listener-plan.ts";
import { LocalCluster, type Ready } from "./local-cluster.ts";
import { restrictsAccess } from "./local-access.ts";
import { type BackupOptions, backupSettingsOf } from "./local-backup.ts";
import type { LocalOptions } from "./local-options.ts";
import { LogPrinter } from "./log-printer.ts";
import { planRestore, type RestoreOptions } from "./restore-plan.ts";
import { parseStoreOption } from "../local/store-option.ts";

interface UpOptions extends BackupOptions, RestoreOptions, Partial<ListenerFlags> {
  readonly file: readonly string[];
  readonly data: string;
  readonly brokers?: number;
  readonly scaleDown?: boolean;
  readonly port?: number;
  readonly httpPort?: number;
  readonly schemas?: boolean;
  readonly temporary?: boolean;
  readonly untilStdinEnds?: boolean;
  readonly restart: boolean;
  readonly recover?: boolean;
  readonly secure?: boolean;
  /** False for `--no-store`. */
  readonly store?: string | false;
  /** Absent without `--console` and `--no-console`. */
  readonly console?: boolean;
  readonly consolePort?: number;
  readonly consoleUrl?: string;
  readonly printLogs?: boolean;
  readonly isContainer: boolean;
  readonly config: LocalOptions["config"];
  readonly registry: ConsoleStart["registry"];
}

const PRINT_LOGS_MS = 200;
const CONTROLLER = new URL("../../controller/main.ts", import.meta.url);
const BROKER = new URL("../../broker/main.ts", import.meta.url);

/** The programs of the processes; another folder of them may be named by tests. */
function programs(): { controller: string; broker: string } {
  const other = process.env["TIDEMARK_PROGRAMS"];
  if (other !== undefined)
    return { controller: path.join(other, "controller.ts"), broker: path.join(other, "broker.ts") };
  return { controller: fileURLToPath(CONTROLLER), broker: fileURLToPath(BROKER) };
}

async function configRules(): Promise<AllConfigRules> {
  const [keys, rules] = await Promise.all([
    import("#contract/config-keys.ts"),
    import("#contract/config-validation.ts"),
  ]);
  return {
    Cluster: {
      names: [...keys.brokerConfigKeys.keys()],
      isKafkaOnly: rules.isKafkaOnlyKey,
      validate: rules.validateClusterConfig,
    },
    Topic: { names: [...keys.topicConfigKeys.keys()], validate: rules.validateTopicConfig },
  };
}

/** Null in a new data directory. LocalCluster reports an identity that is unreadable. */
function rememberedBy({ temporary, data }: UpOptions): Identity | null {
  const identity = temporary === true ? null : readIdentity(path.resolve(data, IDENTITY_FILE));
  return identity === "unreadable" ? null : identity;
}

/** What counts for a Cluster that does not say `security`: `--secure`, now or at an earlier start. */
const levelOf = (options: UpOptions): SecurityLevel =>
  options.secure === true || rememberedBy(options)?.isSecure === true ? "Secure" : "Open";

const bindOf = ({ isContainer, bind }: UpOptions): string => bind ?? (isContainer ? ALL_INTERFACES : LOCAL_HOST);

/** A User shows that its author expects authentication, so it must fail a start that exposes or opens a cluster. */
function maySkipUsers(options: UpOptions): boolean {
  const hosts = [bindOf(options), ...(options.listeners ?? []).map(({ host }) => host)];
  return hosts.every(isLoopback) && rememberedBy(options)?.security === undefined;
}

async function readFiles(options: UpOptions): Promise<Resources | null> {
  const { file: names } = options;
  if (names.length === 0) return null;
  const files = names.map((name) => {
    const text = readText(name);
    if (text === null) throw new TidemarkError("BAD_INPUT", `${name}: no such file`);
    return { name, text };
  });
  const [{ readResources }, rules] = await Promise.all([import("../../operator/resources/read.ts"), configRules()]);
  const impliesCluster = options.isContainer || options.temporary === true;
  const resources = readResources(files, rules, levelOf(options), {
    impliesCluster,
    maySkipUsers: maySkipUsers(options),
  });
  if (resources.cluster === null && !impliesCluster)
    throw new TidemarkError("BAD_INPUT", `${names.join(", ")}: contains no Cluster; add one`);
  return resources;
}

/** Null unless `startCluster` has started this process. */
function testSettings(): TestSettings | null {
  const text = process.env[TEST_SETTINGS_VARIABLE];
  return text === undefined || process.send === undefined ? null : (JSON.parse(text) as TestSettings);
}

/** Combines the files, the command line and the options of `startCluster`. */
async function readInputs(options: UpOptions): Promise<Pick<LocalOptions, "resources" | "config" | "brokers">> {
  const resources = await readFiles(options);
  const settings = testSettings();
  if (settings === null) return { resources, config: options.config, brokers: options.brokers ?? null };
  const spec = resources?.cluster?.spec;
  const brokers = options.brokers ?? spec?.replicas ?? 1;
  // A broker that a test has paused would be demoted, and stay out of the ISRs for a minute after it resumes.
  const config = { "broker.demotion.enable": "false", ...spec?.config };
  if (Object.keys(settings).length === 0) return { resources, config, brokers };
  const { withTestSettings } = await import("./test-settings.ts");
  const merged = withTestSettings(resources, settings, await configRules());
  return { resources: merged.resources, config: { ...config, ...merged.config }, brokers };
}

function changeReader(options: UpOptions): LocalOptions["changedResources"] {
  const versions = (): (string | null)[] => options.file.map(versionOf);
  let known = versions().join();
  return async () => {
    const current = versions();
    // A pipe cannot be read again, and a caller may delete its files after the start.
    if (current.includes(null) || current.join() === known) return null;
    known = current.join();
    return readFiles(options);
  };
}

/** Null unless logs are printed. */
let logs: LogPrinter | null = null;

function say(line: string): void {
  // The last lines of a process must precede the report of its exit.
  logs?.print();
  process.stderr.write(`${withCompleteAdvice(line)}\n`);
}

function printLogs(): void {
  logs = new LogPrinter(process.stdout);
  every(nodeClock, PRINT_LOGS_MS, () => logs?.print());
  process.on("exit", () => logs?.print());
}

const onLogFile = (file: string): void => logs?.follow(file);

/** The controller repeats some warnings of the restore plan, which are printed only once. */
const planWarnings = new Set<string>();
function sayOfPlan(line: string): void {
  planWarnings.add(line);
  say(line);
}
function sayOfCluster(line: string): void {
  if (!planWarnings.delete(line)) say(line);
}

/** By default only at a terminal, outside a container. */
function hasConsole(options: UpOptions): boolean {
  const byDefault = process.stderr.isTTY && options.temporary !== true && !options.isContainer;
  return options.console ?? ((options.consolePort ?? options.consoleUrl) !== undefined || byDefault);
}

type Addresses = Pick<LocalOptions, "listeners" | "port" | "httpPort" | "consolePort">;

function addressesOf(options: UpOptions, resources: Resources | null): Addresses {
  const { isContainer } = options;
  const bind = bindOf(options);
  const listeners = { listeners: options.listeners, advertisedListeners: options.advertisedListeners, bind };
  // The file's ports are for the cluster that lasts: several temporary ones may run beside each other.
  const anyPort = options.temporary === true && !hasListeners(listeners) ? 0 : null;
  const fixedPort = isContainer || options.consoleUrl !== undefined ? CONSOLE_PORT_DEFAULT : null;
  const hasHttp = options.schemas === true || resources?.cluster?.spec.http !== undefined;
  return {
    listeners,
    port: options.port ?? anyPort,
    httpPort: options.httpPort ?? (hasHttp ? anyPort : null),
    consolePort: hasConsole(options) ? (options.consolePort ?? fixedPort) : null,
  };
}

type BrokerSettings = Pick<LocalOptions, "httpConfig" | "hasSchemaRegistry">;

function configOf(options: UpOptions, resources: Resources | null): BrokerSettings {
  // `--schemas` alone must not expose the records to every program that can send an HTTP request.
  const isOnlyRegistry = options.schemas === true && options.httpPort === undefined;
  const requested = resources?.cluster?.spec.http ?? (isOnlyRegistry ? { records: false } : {});
  const http = { ...requested, ...(options.schemas === true && { schemaRegistry: {} }) };
  const [schema] = resources?.schemas ?? [];
  if (schema !== undefined && http.schemaRegistry === undefined) {
    throw new TidemarkError("BAD_INPUT", `Schema ${schema.metadata.name}: ${REGISTRY_OFF}`);
  }
  return { httpConfig: httpConfigOf(http), hasSchemaRegistry: http.schemaRegistry !== undefined };
}

function consoleOf(options: UpOptions, data: string, { listeners, consolePort }: Addresses): ConsoleProcess | null {
  const { registry, consoleUrl: publicUrl = null } = options;
  // A console that starts only by default stays on loopback, whatever `--bind` says.
  const listen = consolePort === null ? null : { host: listeners.bind, port: consolePort };
  if (hasConsole(options)) {
    return new ConsoleProcess({ data, registry, listen, publicUrl, clock: nodeClock, say, onLogFile });
  }
  if (registry !== null) say("warning: --schema-registry has no effect without the console; add --console");
  return null;
}

/** Checks the options of the object store, of backup and of restore before the data directory is created. */
async function storageOf(
  options: UpOptions,
  resources: Resources | null,
): Promise<Pick<LocalOptions, "store" | "backup" | "restore">> {
  const remembered = rememberedBy(options);
  const replaced = replacedCluster(options, remembered);
  const identity = replaced === null ? remembered : null;
  const store = typeof options.store === "string" ? parseStoreOption(options.store, process.env) : options.store;
  const backup = backupSettingsOf(options, { identity, store });
  const restore = await planRestore(options, {
    directory: options.temporary === true || replaced !== null ? null : path.resolve(options.data),
    identity,
    name: identity?.name ?? resources?.cluster?.metadata.name ?? CLUSTER_NAME_DEFAULT,
    store: (store ?? identity?.objectStore) || null,
    backup,
    isSecured: restrictsAccess(resources, { isSecure: options.secure === true }),
    isExplicitlyOpen: resources?.cluster?.spec.security === "Open",
    hasRestoreSpec: resources?.cluster?.spec.restore !== undefined,
    say: sayOfPlan,
  });
  const isRequested = restore !== null && (options.restore !== undefined || options.autoRestore === true);
  if (replaced !== null) {
    const moved = await moveAside(path.resolve(options.data), replaced);
    say(`moved the data of the failed restore to ${moved}; delete it when you no longer need it`);
  }
  return { store, backup, restore: { restore, replaced, request: restoreRequestOf(options), isRequested } };
}

/** Returns a function that removes all that is written to a new directory. Null if it has other files already. */
function undoerOf(directory: string): (() => void) | null {
  const existed = existsSync(directory);
  if (existed && entriesOf(directory).length > 0) return null;
  return () => {
    for (const entry of existed ? entriesOf(directory) : [""]) {
      rmSync(path.join(directory, entry), { recursive: true, force: true, maxRetries: 3 });
    }
  };
}

/** `tidemark up`: runs until it is told to stop. The process ends here. */
export async function up(options: UpOptions): Promise<never> {
  for (const stream of [process.stdout, process.stderr]) stream.on("error", () => {});
  if (options.isContainer) checkVolume(options.temporary === true ? tmpdir() : options.data);
  const changedResources = changeReader(options);
  const { resources, brokers, config: overrides } = await readInputs(options);
  const storage = await storageOf(options, resources);
  const isTemporary = options.temporary === true;
  const addresses = addressesOf(options, resources);
  const config = configOf(options, resources);
  const folder = isTemporary ? mkdtempSync(path.join(tmpdir(), "tidemark-")) : path.resolve(options.data);
  const isRecovered =
    options.recover === true && !isTemporary && (await recoverRunning(folder, { clock: nodeClock, say }));
  // Without another `tidemark up`, this one adopts the running processes.
  if (isRecovered && (await isDataDirectoryLocked(folder))) {
    process.stdout.write("recovered the metadata; the cluster keeps running\n");
    process.exit(0);
  }
  const undo = storage.restore.isRequested ? undoerOf(folder) : null;
  if (options.printLogs === true || options.isContainer) printLogs();
  const cluster = new LocalCluster(
    { clock: nodeClock, say: sayOfCluster, onLogFile },
    {
      folder,
      resources,
      changedResources,
      brokers,
      mayScaleDown: options.scaleDown === true,
      ...addresses,
      isContainer: options.isContainer,
      config: overrides,
      ...config,
      restarts: options.restart,
      isTemporary,
      recovers: options.recover === true && !isRecovered,
      recoverCommand: shellCommand([...process.argv.slice(2), "--recover"]),
      isSecure: options.secure === true,
      ...storage,
      programs: programs(),
    },
  );
  const webConsole = consoleOf(options, folder, addresses);
  const stop = async (): Promise<void> => {
    await webConsole?.stop();
    if (!isTemporary && (undo === null || !cluster.hasFailedEmpty)) return cluster.stop();
    await cluster.discard();
    if (isTemporary) rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
    else undo?.();
  };
  const stopOnce = stopOnSignals(cluster, { stop, isTemporary });
  if (options.untilStdinEnds === true) {
    process.stdin.once("close", stopOnce);
    process.stdin.on("error", () => {}).resume();
  }
  try {
    const ready = await cluster.start();
    if (testSettings() !== null) (await import("./broker-control.ts")).serveBrokerControl(cluster.controlled);
    announce(ready, config);
    webConsole?.start();
    if (options.isContainer) await import("./start-collection.ts");
  } catch (error) {
    say(`tidemark: ${lineFor(error)}`);
    await stop();
    process.exit(FAILED);
  }
  return new Promise(() => {});
}

function announce({ bootstrap, api, clientConfig, applied }: Ready, { hasSchemaRegistry }: BrokerSettings): void {
  const readyMs = Math.round(Date.now() - performance.timeOrigin);
  for (const { what, did } of applied) say(`${what}: ${did}`);
  logs?.print();
  flushCompileCache();
  const http = api.length === 0 ? "" : `  http ${api.join(",")}`;
  const schemas = hasSchemaRegistry ? `  schemas ${api[0]}` : "";
  const config = clientConfig === null ? "" : `  command-config ${clientConfig}`;
  process.stdout.write(`ready in ${readyMs} ms  bootstrap ${bootstrap}${http}${schemas}${config}\n`);
}

/** @returns what a signal does, for whatever else is to stop the cluster. */
function stopOnSignals(
  cluster: LocalCluster,
  { stop, isTemporary }: { stop: () => Promise<void>; isTemporary: boolean },
): () => void {
  const { outlivesTerminal, npmShell } = launchContextOf(process.env);
  let isStopping = false;
  let hungUpAtMs = Number.NEGATIVE_INFINITY;
  const onSignal = (): void => {
    // What is temporary is being killed already.
    if (isStopping && isTemporary) return;
    if (isStopping) {
      say("killing the remaining processes");
      cluster.kill();
      process.exit(FAILED);
    }
    isStopping = true;
    if (!isTemporary) say("stopping the brokers, then the controller (press ctrl-C again to kill them)");
    void stop().then(
      () => process.exit(0),
      (error: unknown) => {
        say(`tidemark: ${lineFor(error)}`);
        process.exit(FAILED);
      },
    );
  };
  process.on("SIGUSR2", () => cluster.startDead());
  const listener = signalListener({ onFirst: onSignal, onAgain: onSignal });
  for (const signal of STOP_SIGNALS) process.on(signal, listener);
  process.on("SIGHUP", () => {
    hungUpAtMs = performance.now();
    if (!outlivesTerminal) listener("SIGHUP");
  });
  const stopOnce = (): void => {
    if (!isStopping) listener("SIGTERM");
  };
  if (npmShell !== null) watchParent(npmShell, { hungUpAtMs: () => hungUpAtMs, onGone: stopOnce });
  return stopOnce;
}
