import { type Command, Program } from "../program.ts";
import { type Transaction, transactionsIn } from "./history.ts";

/** The arguments of a client in test/conformance/clients/franz-go/history.go. */
export interface Task {
  readonly verb: "history" | "reread";
  /** Added to each transaction, to limit the load. */
  readonly pauseMs: number;
  readonly bootstrap: string;
  readonly topic: string;
  readonly partitions: number;
  readonly transactionalId: string;
  readonly transactionVersion: 1 | 2;
  readonly protocol: "classic" | "consumer";
}

/** A client ends after so many transactions, before it has printed more than a `Program` keeps. */
const TRANSACTIONS_MAX = 1000;
const LIFE_MS_MAX = 600_000;
const RESTART_MS = 200;

/** One transactional id. When its client ends, a new process takes the id over under a new name. */
export class Worker {
  readonly #command: Command;
  readonly #task: Task;
  readonly #clients = new Map<string, Program>();
  #current: Program;
  #isStopped = false;

  constructor(command: Command, task: Task) {
    this.#command = command;
    this.#task = task;
    this.#current = this.#start();
  }

  get current(): Program {
    return this.#current;
  }

  /** Starts the next client. If the current one lives on, it is a zombie that the brokers have to fence. */
  replace(): void {
    this.#current = this.#start();
  }

  #start(): Program {
    const name = `${this.#task.transactionalId}-${this.#clients.size}`;
    const task = { ...this.#task, name, group: this.#task.protocol, count: TRANSACTIONS_MAX };
    const client = new Program(this.#command, [task.verb, JSON.stringify(task)], LIFE_MS_MAX);
    this.#clients.set(name, client);
    const restart = (): void => {
      if (this.#current === client && !this.#isStopped) this.replace();
    };
    void client.end().then(() => setTimeout(restart, RESTART_MS));
    return client;
  }

  /** Kills its clients, whatever they are doing. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const client of this.#clients.values()) {
      client.kill();
      await client.end();
    }
  }

  /** How many commits were confirmed to its clients. */
  get commits(): number {
    return [...this.#clients.values()].reduce((sum, { out }) => sum + out.split('"committed"').length - 1, 0);
  }

  /** The errors with which clients have given up. */
  get complaints(): string[] {
    return [...this.#clients.values()].map(({ err }) => err.trim()).filter((text) => text !== "");
  }

  transactions(): Transaction[] {
    return [...this.#clients].flatMap(([client, { out }]) =>
      transactionsIn(out, { client, group: this.#task.protocol }),
    );
  }
}
