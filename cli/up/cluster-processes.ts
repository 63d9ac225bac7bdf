import path from "node:path";
import { sleep } from "#base/clock.ts";
import { TidemarkError } from "#base/errors.ts";
import { NODE_FLAGS } from "#contract/node-flags.ts";
import type { ClusterFile } from "../local/cluster-file.ts";
import { controllerStanding, incarnationAt } from "../local/controller-client.ts";
import type { HeapFlags } from "./container.ts";
import { FrozenProcesses } from "./frozen-processes.ts";
import type { LocalOptions } from "./local-options.ts";
import type { OptionsFiles } from "./options-files.ts";
import type { PlannedProcess, PlannedProcesses } from "./process-options.ts";
import type { ClusterLinks } from "./registration.ts";
import { type ProcessExit, SupervisedProcess } from "./supervised-process.ts";

/** A process needs about this long until it can say who it is. */
const LEARN_MS_FIRST = 150;
const LEARN_MS = 40;
/** Thousands of partitions take a slow disk so long to sync. */
const STOP_MS = { broker: 45_000, controller: 5000 };
/** Docker kills a container 10 s after SIGTERM. */
const CONTAINER_STOP_MS = { broker: 8000, controller: 1000 };
const RESPONSE_TIMEOUT_MS = 5000;
const LIFELINE = new URL("./lifeline.ts", import.meta.url);
const START_COLLECTION = new URL("./start-collection.ts", import.meta.url);

interface Member {
  readonly id: number | null;
  readonly process: SupervisedProcess;
  /** It was last started with other options than these. */
  readonly hasNewOptions: boolean;
  readonly url: string;
  incarnation: string | null;
}

interface ProcessesHost extends ClusterLinks {
  /** Called before the process of this log file starts or is adopted. */
  onLogFile(file: string): void;
  /** Called before every start of a process. An error delays that start. */
  prepare(): void;
  /** Awaited before a process is started again. An error delays that start. */
  beforeRestart(): Promise<void>;
  /** The pid or the incarnation of a process has changed. */
  onChange(): void;
  /** Whether the cluster is starting. A process that exits with an error then fails the start. */
  isStarting(): boolean;
  failStart(error: TidemarkError): void;
}

/** Supervises the controller and the brokers of a local cluster: starts or adopts them, and stops them. */
export class ClusterProcesses {
  readonly #options: LocalOptions;
  readonly #files: OptionsFiles;
  readonly #host: ProcessesHost;
  #controller: Member | null = null;
  #brokers: Member[] = [];

  constructor(options: LocalOptions, files: OptionsFiles, host: ProcessesHost) {
    this.#options = options;
    this.#files = files;
    this.#host = host;
  }

  /** Null before `create`. */
  get controller(): Member | null {
    return this.#controller;
  }

  /** By broker id. */
  get brokers(): readonly Member[] {
    return this.#brokers;
  }

  get members(): Member[] {
    return this.#controller === null ? this.#brokers : [this.#controller, ...this.#brokers];
  }

  /** Writes the options files. No process starts yet. */
  create({ controller, brokers }: PlannedProcesses, heapFlags: HeapFlags): void {
    this.#controller = this.#member(null, controller, heapFlags);
    this.#brokers = brokers.map((broker, id) => this.#member(id, broker, heapFlags));
  }

  /** Adopts the processes of `running` whose ids are in `adoptable`, and starts the others. */
  startOrAdopt(running: ClusterFile | null, adoptable: ReadonlySet<number>): void {
    for (const member of this.members) {
      this.#host.onLogFile(member.process.options.logFile);
      const id = member.id ?? -1;
      const pid = (id < 0 ? running?.controller : running?.brokers.find((one) => one.id === id))?.pid ?? null;
      if (pid !== null && adoptable.has(id)) {
        member.process.adopt(pid);
        const how = member.hasNewOptions ? "; its new configuration applies at its next start" : "";
        this.#host.say(`${member.process.options.name} is already running (pid ${pid})${how}`);
      } else member.process.start();
    }
  }

  async startDead(): Promise<void> {
    for (const { process } of this.#brokers) {
      // Scripts that send SIGUSR2 wait for this line.
      if (await process.startIfDown()) this.#host.say(`${process.options.name} is started again`);
    }
  }

  /** Resolves to whether the broker has stopped in time. */
  stopBroker(id: number): Promise<boolean> {
    return this.#brokers[id]!.process.stop(STOP_MS.broker);
  }

  /** Forgets the brokers from the id `count` on, which have been stopped. */
  shrinkTo(count: number): void {
    this.#brokers.length = count;
  }

  /** Brokers first, each handing over what it leads, the controller last. */
  async stop(): Promise<void> {
    const stopMs = this.#options.isContainer ? CONTAINER_STOP_MS : STOP_MS;
    const stopped = await Promise.all(
      this.#brokers.map(async (broker) => ({ broker, wasClean: await broker.process.stop(stopMs.broker) })),
    );
    for (const { broker, wasClean } of stopped) {
      if (!wasClean) this.#host.say(`broker ${broker.id} did not stop in ${stopMs.broker / 1000} s and was killed`);
    }
    await this.#controller?.process.stop(stopMs.controller);
  }

  /** The caller calls the result's `look` every `intervalMs`. */
  watchFrozen(intervalMs: number): FrozenProcesses<Member> {
    return new FrozenProcesses(this.#host.clock, {
      processes: () => this.members.filter(({ process }) => !process.isPaused),
      answers: async ({ url }) => (await incarnationAt(url, RESPONSE_TIMEOUT_MS)) !== null,
      lost: async () => {
        const status = await controllerStanding(this.#host.controller());
        return new Set(status?.brokers.filter(({ isFenced }) => isFenced).map(({ id }) => id));
      },
      lookMsMax: 2 * intervalMs + RESPONSE_TIMEOUT_MS,
      say: (line) => this.#host.say(line),
    });
  }

  #member(id: number | null, { program, http, options }: PlannedProcess, allHeapFlags: HeapFlags): Member {
    const name = id === null ? "controller" : `broker ${id}`;
    const { folder, isTemporary, isContainer } = this.#options;
    const optionsFile = this.#files.pathOf(id ?? -1);
    const hasNewOptions = this.#files.set(id ?? -1, options);
    const heapFlags = allHeapFlags[id === null ? "controller" : "broker"];
    const imports = [...(isTemporary ? [LIFELINE] : []), ...(isContainer ? [START_COLLECTION] : [])];
    const process = new SupervisedProcess(this.#host.clock, {
      name,
      args: [...NODE_FLAGS, ...heapFlags, ...imports.flatMap(({ href }) => ["--import", href]), program, optionsFile],
      hasLifeline: isTemporary,
      logFile: path.join(folder, "logs", `${name.replace(" ", "-")}.log`),
      restarts: id === null || this.#options.restarts,
      prepare: () => {
        this.#host.prepare();
        this.#files.restore(id ?? -1);
      },
      beforeRestart: () => this.#host.beforeRestart(),
      onError: (reason) => this.#host.say(`cannot start ${name}: ${reason}; retrying`),
      onChange: () => this.#onChange(member),
      onGone: (gone) => this.#onGone(member, gone),
    });
    const member: Member = { id, process, hasNewOptions, url: `http://${http.host}:${http.port}`, incarnation: null };
    return member;
  }

  #onChange(member: Member): void {
    member.incarnation = null;
    if (this.#host.isStopping()) return;
    this.#host.onChange();
    if (member.process.pid !== null) void this.#learn(member, member.process.pid);
  }

  /** Asks a started process for its incarnation until it answers: by it the next `up` knows it again. */
  async #learn(member: Member, pid: number): Promise<void> {
    await sleep(this.#host.clock, LEARN_MS_FIRST);
    while (member.process.pid === pid && !this.#host.isStopping()) {
      const incarnation = await incarnationAt(member.url, 1000);
      if (incarnation !== null && member.process.pid === pid && !this.#host.isStopping()) {
        member.incarnation = incarnation;
        this.#host.onChange();
        return;
      }
      await sleep(this.#host.clock, LEARN_MS);
    }
  }

  #onGone(member: Member, gone: ProcessExit): void {
    const { name, logFile } = member.process.options;
    const { code, signal } = gone.exit;
    const how = signal !== null ? `was killed by ${signal}` : code === null ? "has exited" : `exited with code ${code}`;
    if (this.#host.isStarting() && signal === null && code !== null && code !== 0) {
      const why = gone.reason === "" ? `it ${how}` : gone.reason;
      this.#host.failStart(new TidemarkError("REFUSED", `${name} could not start: ${why} (log: ${logFile})`));
      return;
    }
    const reason = gone.reason === "" || code === null ? "" : ` (${gone.reason})`;
    const next = gone.isFinal ? "it stays down" : "restarting it";
    this.#host.say(`${name} (pid ${gone.pid}) ${how}${reason}; ${next}`);
  }
}
