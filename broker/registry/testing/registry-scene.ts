import type { LeaderEpoch } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import { FakeClock, settle } from "#base/testing/fake-clock.ts";
import type { RegistryAccess, RegistryRequest, SubmittedSchema, VersionBody } from "#contract/registry.ts";
import { inlineSchemaWorker } from "#schemas/jobs.ts";
import { StateMemory } from "../../client-state/state-memory.ts";
import { Deadlines } from "../../replication/deadlines.ts";
import { FakeReplica } from "../../testing/fake-replica.ts";
import { type LeaderResponse, RegistryPartition, type RegistryPorts } from "../registry-partition.ts";

export const ADMIN: RegistryAccess = { may: () => true, sees: () => true, mayAlterCluster: true };
export const START_MS = Date.UTC(2027, 0, 1);

/** An Avro record whose fields are optional, so that any two with the same name are compatible. */
export const record = (name: string, ...fields: string[]): string =>
  JSON.stringify({ type: "record", name, fields: fields.map((field) => ({ name: field, type: "int", default: 0 })) });

/** An Avro record that references the record `type` as version 1 of `subject`. */
export const referrer = (type: string, subject: string): SubmittedSchema => ({
  schemaType: "AVRO",
  schema: JSON.stringify({ type: "record", name: `Has${type}`, fields: [{ name: "value", type }] }),
  references: [{ name: type, subject, version: 1 }],
});

export const avro = (schema: string | SubmittedSchema, more: Partial<SubmittedSchema> = {}): SubmittedSchema => ({
  ...(typeof schema === "string" ? { schemaType: "AVRO", references: [], schema } : schema),
  ...more,
});

interface SceneOptions {
  /** The batches that the log starts with. */
  readonly log?: FakeReplica["kept"];
  readonly history?: Partial<ReturnType<RegistryPorts["history"]>>;
  readonly nowMs?: number;
  readonly heapBytes?: number;
  readonly rewriteBytes?: number;
}

/** The registry's leader, on a log whose commits the test can delay. */
export class RegistryScene {
  readonly clock = new FakeClock();
  readonly replica: FakeReplica;
  readonly partition: RegistryPartition;
  readonly history: { -readonly [Key in keyof History]: History[Key] };
  isCommitting = true;

  private constructor({ log = [], history, nowMs = START_MS, heapBytes = Infinity, rewriteBytes }: SceneOptions) {
    const { clock } = this;
    clock.jump(nowMs - clock.now());
    const deadlines = new Deadlines(clock);
    this.history = { clusterId: "source", isRestored: false, lossyEpoch: -1, isLossDisproved: false, ...history };
    this.replica = new FakeReplica(deadlines);
    this.replica.logStart = log[0]?.baseOffset ?? this.replica.logStart;
    for (const batch of log) this.replica.kept.push(batch);
    this.replica.commit();
    const ports: RegistryPorts = {
      ...{ clock, deadlines, logger: silent, worker: inlineSchemaWorker },
      memory: new StateMemory({ clock, logger: silent }, heapBytes).pools.schemas,
      rewriteBytesMin: () => rewriteBytes ?? Infinity,
      rewriteDeleteDelayMs: () => 0,
      history: () => this.history,
      onBug: (error) => {
        throw error;
      },
    };
    const epoch = this.replica.leaderEpoch as LeaderEpoch;
    this.partition = new RegistryPartition(ports, { index: 0, epoch, replica: () => this.replica });
  }

  static async start(options: SceneOptions = {}): Promise<RegistryScene> {
    const scene = new RegistryScene(options);
    scene.partition.load();
    await scene.settle();
    return scene;
  }

  /** A copy of the log. */
  get log(): FakeReplica["kept"] {
    return [...this.replica.kept];
  }

  /** Commits until nothing more is appended. */
  async settle(): Promise<void> {
    await settle();
    while (this.isCommitting && this.replica.highWatermark < this.replica.logEnd) {
      this.replica.commit();
      await settle();
    }
  }

  async respond(request: RegistryRequest, access = ADMIN): Promise<LeaderResponse> {
    let response: LeaderResponse | undefined;
    const responding = this.partition.respond(request, access).then((result) => (response = result));
    await this.settle();
    if (response === undefined) await this.clock.advance(6000);
    return responding;
  }

  /** The response's body, or its error code. */
  async ask(request: RegistryRequest, access = ADMIN): Promise<unknown> {
    const response = await this.respond(request, access);
    return response.ok ? response.body : response.code;
  }

  /** The id, or the negated error code. */
  async register(subject: string, schema: string | SubmittedSchema, access = ADMIN): Promise<number> {
    const response = await this.respond({ operation: "register", subject, schema: avro(schema) }, access);
    return response.ok ? (response.body as VersionBody).id : -response.code;
  }

  /** The schema's text, or the error code. */
  async textOf(id: number, access = ADMIN): Promise<string | number> {
    const response = await this.respond({ operation: "getById", id }, access);
    return response.ok ? (response.body as VersionBody).schema : response.code;
  }

  async purge(subject: string): Promise<unknown> {
    await this.ask({ operation: "deleteSubject", subject });
    return this.ask({ operation: "deleteSubject", subject, permanent: true });
  }
}

type History = ReturnType<RegistryPorts["history"]>;
