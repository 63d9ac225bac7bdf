import { clusterObject, topicObject } from "../../operator/reconcilers/testing/world.ts";
import type { Condition } from "../../operator/resources/conditions.ts";
import { followAdvice, type RunbookSteps } from "./advice.ts";
import type { Incident, Operation, Row, Setup, Symptoms } from "./rows.ts";
import { Site } from "./site.ts";
import { Writer } from "./writer.ts";

const MINUTE_MS = 60_000;
/** Long enough for every alert whose cause has ended to clear. */
const RECOVERY_MS = 3 * MINUTE_MS;
/** Long enough for an operation to finish, and for the alerts of a lost broker or controller to fire. */
const OPERATION_MS = 8 * MINUTE_MS;
/** While all is well, these conditions have this status in every resource that has them. */
const HEALTHY: Readonly<Record<string, string>> = {
  Ready: "True",
  FullyReplicated: "True",
  Reconciled: "True",
  Degraded: "False",
  Progressing: "False",
  Stalled: "False",
};

export interface DrillOptions {
  readonly seed: number;
  /** Prints the logs of all processes, and what each check saw. */
  readonly isTraced: boolean;
}

const lineOf = ({ type, status, reason, message }: Condition): string => `${type}=${status} ${reason}: ${message}`;

/** Runs `work` outside any promise callback, where the simulation can run (see `Site`). */
const simulate = <Value>(work: () => Value): Promise<Value> =>
  new Promise((resolve) => setImmediate(() => resolve(work())));

/** Runs one row of the table on a new Cluster. */
export class Drill {
  readonly #site: Site;
  readonly #writer: Writer;
  readonly #isTraced: boolean;
  readonly #failures: string[] = [];

  constructor(options: DrillOptions) {
    this.#site = new Site(options);
    this.#writer = new Writer(this.#site);
    this.#isTraced = options.isTraced;
  }

  /** @returns what did not hold; empty if the row passed. */
  async run(row: Row): Promise<string[]> {
    const site = this.#site;
    await simulate(() => this.#start(row));
    if (!("cause" in row) || row.staysReady) site.onTick = () => this.#expectReady();
    if ("cause" in row) await this.#runIncident(row);
    else await simulate(() => this.#runOperation(row));
    await simulate(() => this.#expectHealthy("afterwards"));
    const mismatch = site.prometheus.evaluate();
    return mismatch === null ? this.#failures : [...this.#failures, `alerts: ${mismatch}`];
  }

  #start({ cluster = {}, topics = {} }: Setup): void {
    const site = this.#site;
    site.startOperator();
    site.kubernetes.put(clusterObject({ security: "Open", ...cluster }));
    for (const [name, spec] of Object.entries({ orders: { partitions: 4 }, ...topics })) {
      site.kubernetes.put(topicObject(spec, { name }));
    }
    site.pass(MINUTE_MS);
    this.#expectHealthy("at the start");
    this.#expectQuiet("at the start");
  }

  #runOperation(operation: Operation): void {
    const site = this.#site;
    operation.operate(site);
    site.pass(OPERATION_MS);
    const brokers = site.controllerStatus()?.brokers.filter(({ assigned }) => assigned > 0).length;
    if (brokers !== operation.brokers)
      this.#failures.push(`${brokers} brokers have replicas, not ${operation.brokers}`);
    this.#expectQuiet("during the operation");
  }

  async #runIncident(incident: Incident): Promise<void> {
    const site = this.#site;
    const { later = incident, afterRemedy } = incident;
    const healthyStatus = await simulate(() => site.statusText());
    await simulate(() => this.#cause(incident));
    await this.#followAdvice(incident);
    await simulate(() => {
      incident.remedy(site);
      site.pass(RECOVERY_MS);
    });
    if (afterRemedy !== undefined) {
      site.prometheus.expect(afterRemedy.alerts);
      await this.#followAdvice(afterRemedy);
      await simulate(() => site.pass(afterRemedy.clearsInMinutes * MINUTE_MS));
    }
    const statuses = `${healthyStatus}${await simulate(() => site.statusText())}`;
    for (const pattern of new Set([...incident.status, ...later.status])) {
      if (pattern.test(statuses)) this.#failures.push(`the status of a healthy cluster matches ${pattern}`);
    }
  }

  #cause(incident: Incident): void {
    const site = this.#site;
    incident.cause(site, this.#writer);
    const { later = incident, alertsInMinutes } = incident;
    site.pass(MINUTE_MS);
    this.#expectSymptoms(incident, "after 1 min");
    if (incident.staysReady) this.#expectWrites("after 1 min");
    site.pass((alertsInMinutes - 1) * MINUTE_MS);
    this.#expectSymptoms(later, `after ${alertsInMinutes} min`);
    site.prometheus.expect(incident.alerts);
    site.prometheus.expect(incident.alerts, { forMs: site.clock.monotonic() });
  }

  async #followAdvice(steps: RunbookSteps & { alerts: readonly string[] }): Promise<void> {
    const status = await simulate(() => this.#site.statusText());
    const printed = [status, ...this.#conditions().map(({ message }) => message)].join("\n");
    const { failures, transcript } = await followAdvice(this.#site, { ...steps, printed });
    if (this.#isTraced) console.log(`--- commands\n${transcript}`);
    this.#failures.push(...failures);
  }

  #expectSymptoms({ conditions, status }: Symptoms, when: string): void {
    const seen = {
      conditions: this.#conditions()
        .map(({ line }) => line)
        .join("\n"),
      status: this.#site.statusText(),
    };
    if (this.#isTraced) console.log(`--- ${when}\n${seen.conditions}\n${seen.status}`);
    for (const [patterns, text] of [
      [conditions, seen.conditions],
      [status, seen.status],
    ] as const) {
      const missing = patterns.filter((pattern) => !pattern.test(text));
      if (missing.length > 0) this.#failures.push(`${when}, no match for ${missing.join(" and ")} in\n${text}`);
    }
  }

  #expectHealthy(when: string): void {
    const unhealthy = this.#conditions().filter(({ type, status }) => (HEALTHY[type] ?? status) !== status);
    this.#failures.push(...unhealthy.map(({ line }) => `${when}: ${line}`));
    this.#expectWrites(when);
    this.#site.prometheus.expect([]);
  }

  #expectWrites(when: string): void {
    this.#failures.push(...this.#writer.write().map((problem) => `${when}: ${problem}`));
  }

  /** No Warning was emitted and no alert has fired so far. */
  #expectQuiet(when: string): void {
    const { kubernetes, prometheus, clock } = this.#site;
    for (const { type, about, reason, message } of kubernetes.events.splice(0)) {
      if (type === "Warning") this.#failures.push(`${when}: Warning ${reason} for ${about}: ${message}`);
    }
    prometheus.expect([], { forMs: clock.monotonic() });
  }

  #expectReady(): void {
    const ready = this.#conditions().find(({ line }) => line.startsWith("Cluster shop Ready="));
    if (ready?.status === "True") return;
    this.#failures.push(`a serving Cluster reports ${ready?.line}`);
    this.#site.onTick = () => {};
  }

  #conditions(): (Condition & { line: string })[] {
    const { kubernetes } = this.#site;
    return [...kubernetes.all("Cluster"), ...kubernetes.all("Topic")].flatMap((resource) => {
      const { conditions = [] } = (resource["status"] ?? {}) as { conditions?: Condition[] };
      return conditions.map((one) => ({ ...one, line: `${resource.kind} ${resource.metadata.name} ${lineOf(one)}` }));
    });
  }
}
