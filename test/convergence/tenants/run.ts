import type { Failed } from "../../../operator/ports/kubernetes.ts";
import { problemOf, violationIn } from "../../../operator/reconcilers/admin-outcome.ts";
import { VolumeWorld } from "../../../operator/reconcilers/cluster/volumes/testing/volume-world.ts";
import { isStatusCurrent, type Violation } from "../properties.ts";
import { TenantChecks } from "./checks.ts";
import { Broker } from "./clients.ts";
import { allowedNamespacesOf, writeResource } from "./manifests.ts";
import { Model } from "./model.ts";
import { type ClientRequest, type Event, LAGGING_KINDS, type TenantScenario } from "./scenario.ts";

const UNREACHABLE: Failed = { kind: "unreachable", status: 0, message: "connection refused" };
const STEP_MS = 500;
/** Longer than the operator's resync interval, and than its backoff after an outage. */
const SETTLE_MS_MAX = 90_000;
const DEFAULTS = { "num.partitions": "2", "default.replication.factor": "2" };

/** Plays one scenario of tenants on the real reconcilers, controller and authorizer. */
export class TenantRun {
  /** Events, responses, and the commits that change topics or ACLs. */
  readonly trace: string[] = [];
  readonly #scenario: TenantScenario;
  readonly #world = VolumeWorld.empty(600_000, DEFAULTS);
  readonly #model = new Model();
  readonly #checks = new TenantChecks(this.#model);
  readonly #broker = new Broker();
  #isBrokerStale = false;
  #lastCommitMs = 0;

  constructor(scenario: TenantScenario) {
    this.#scenario = scenario;
  }

  async execute(): Promise<Violation | null> {
    await this.#start();
    for (const event of [...this.#scenario.events, { kind: "settle" } as const]) {
      if (this.#checks.violation !== null) break;
      this.#log(JSON.stringify(event));
      await this.#play(event);
    }
    return this.#checks.violation;
  }

  async #start(): Promise<void> {
    const world = this.#world;
    const { brokers } = world;
    brokers.reportsChangedRows = true;
    // The scenarios of volumes check redundancy. Here, Topics lower their replication factors.
    brokers.onCommit = () => {};
    brokers.cluster.metadata.onCommit = (_, changes, state) => {
      for (const change of changes) {
        if (change.kind === "topic") this.#log(`commit ${JSON.stringify(change.row)}`);
        if (change.kind === "topicDeleted") this.#log(`commit: deleted ${change.row.name}`);
        if (change.kind === "security") this.#log(`commit ${JSON.stringify(change.rows)}`);
      }
      this.#lastCommitMs = world.clock.monotonic();
      this.#checks.onCommit(changes, state);
      if (!this.#isBrokerStale) this.#broker.receive(state);
    };
    const security = { listeners: [{ port: 9092, authentication: {} }], authorization: {} };
    await world.create({ spec: { ...security, topicDeletionDelay: "2s" }, assignments: [] });
    brokers.commitMs = this.#scenario.commitMs;
  }

  async #play(event: Event): Promise<void> {
    const world = this.#world;
    switch (event.kind) {
      case "tenant":
        this.#model.apply(event);
        return world.edit({ allowedNamespaces: allowedNamespacesOf(this.#model.tenants) });
      case "topic":
      case "user":
        this.#model.apply(event);
        return writeResource(world, event);
      case "requests":
        for (const request of event.requests) void this.#send(request);
        return;
      case "restartOperator":
        return this.#restartOperator();
      case "outage":
        world.kubernetes.failures.set(event.call, UNREACHABLE);
        return;
      case "lag":
        return world.kubernetes.pauseWatches(event.of);
      case "staleBroker":
        this.#isBrokerStale = true;
        return;
      case "wait":
        return event.ms < STEP_MS ? world.clock.advance(event.ms) : world.pass(event.ms);
      case "settle":
        return this.#settle();
    }
  }

  async #send(request: ClientRequest): Promise<void> {
    const forwarded = this.#broker.forward(request);
    if (forwarded === null) return;
    this.#checks.onRequest(request);
    const response = await this.#world.brokers.cluster.admin(forwarded);
    const problem = problemOf(response);
    this.#log(`${request.namespace}.${request.user}: ${request.action} ${request.topic}: ${problem ?? "accepted"}`);
    const failure = violationIn(response) === null ? "failed" : "limited";
    this.#checks.onResponse(request, problem === null ? "accepted" : failure);
  }

  /** The old operator ends only when its reconciles have their responses, for which time must pass. */
  async #restartOperator(): Promise<void> {
    const { brokers, clock } = this.#world;
    brokers.commitMs = 0;
    await clock.advance(this.#scenario.commitMs);
    await this.#world.takeOver();
    brokers.commitMs = this.#scenario.commitMs;
  }

  async #settle(): Promise<void> {
    const world = this.#world;
    world.kubernetes.failures.clear();
    for (const kind of LAGGING_KINDS) world.kubernetes.resumeWatches(kind);
    this.#isBrokerStale = false;
    this.#broker.receive(world.brokers.cluster.metadata.state);
    for (let passedMs = 0; passedMs < SETTLE_MS_MAX && this.#checks.violation === null; passedMs += STEP_MS) {
      await world.pass(STEP_MS);
      const isQuiet = world.clock.monotonic() - this.#lastCommitMs >= STEP_MS;
      if (isQuiet && isStatusCurrent(world) && this.#checks.difference() === null) return this.#checks.rest();
    }
    this.#checks.violation ??= this.#checks.difference() ?? { property: "converges", text: "the operator never rests" };
  }

  #log(line: string): void {
    this.trace.push(`${this.#world.clock.monotonic()} ms: ${line}`);
  }
}
