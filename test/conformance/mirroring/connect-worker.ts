import { writeFileSync } from "node:fs";
import path from "node:path";
import { freePorts } from "#adapters/free-port.ts";
import { type KafkaSettings, propertiesOf } from "#testing/kafka.ts";
import { type Probe, until } from "#testing/until.ts";
import { type Access, javaSettings } from "../../harness/clients/access.ts";
import { Program } from "../../harness/program.ts";
import { exampleWorker } from "./connect-example.ts";
import type { Move } from "./setup.ts";

const LIMIT_MS = 900_000;
/** Strimzi repeats the security settings for each of the worker's clients. */
const CLIENTS = ["", "producer.", "consumer.", "admin."];

/** A worker of Kafka Connect with the settings of the example. */
export class ConnectWorker {
  readonly #url: string;
  readonly #program: Program;

  private constructor(url: string, program: Program) {
    this.#url = url;
    this.#program = program;
  }

  /** Returns before the worker is ready. */
  static async start(move: Move, settings: KafkaSettings, access?: Access): Promise<ConnectWorker> {
    const [port] = await freePorts("127.0.0.1", 1);
    const url = `http://127.0.0.1:${port}`;
    const security = Object.entries(javaSettings(access));
    const properties = propertiesOf({
      ...exampleWorker(),
      ...Object.fromEntries(CLIENTS.flatMap((client) => security.map(([key, value]) => [client + key, value]))),
      listeners: url,
      // Scanning all classes for plugins would take most of the start.
      "plugin.discovery": "service_load",
      ...settings,
    });
    const file = path.join(move.directory, "worker.properties");
    writeFileSync(file, properties);
    const command = { ...move.application, env: { DATABASE_PASSWORD: "any" } };
    const program = new Program(command, ["org.apache.kafka.connect.cli.ConnectDistributed", file], LIMIT_MS);
    return new ConnectWorker(url, program);
  }

  /** Retries while the worker starts or rebalances. */
  async createConnector(name: string, config: KafkaSettings): Promise<void> {
    const request = { method: "PUT", headers: { "content-type": "application/json" }, body: JSON.stringify(config) };
    await this.until(`the connector ${name} is created`, async () => {
      const response = await fetch(`${this.#url}/connectors/${name}/config`, request).catch(() => null);
      if (response?.status === 400) throw new Error(await response.text());
      return response?.ok;
    });
  }

  /** @throws Error with the worker's log, as soon as the worker or a task has failed. */
  async until<T>(what: string, probe: Probe<T>): Promise<T> {
    const hasExited = (): boolean => this.#program.hasEnded || this.#program.err.includes("Task is being killed");
    try {
      return await until(what, probe, { limitMs: 300_000, stepMs: 500, hasExited });
    } catch (cause) {
      const log = this.#program.err.replace(/^\s+at .*\n/gm, "").slice(-4000);
      throw new Error(`Kafka Connect failed; its log ends with:\n${log}`, { cause });
    }
  }

  /** A clean shutdown, in which the worker commits its offsets. */
  async stop(): Promise<void> {
    this.#program.kill("SIGTERM");
    await this.#program.end();
  }
}
