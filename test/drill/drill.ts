import { clusterObject, topicObject } from "../../operator/reconcilers/testing/world.ts";
import type { Condition } from "../../operator/resources/conditions.ts";
import type { Incident, Row, Setup, Symptoms } from "./rows.ts";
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
  run(row: Row): string[] {
    const site = this.#site;
    this.#start(row);
    if (!("cause" in row) || row.staysReady) site.onTick = () => this.#expectReady();
    if ("cause" in row) this.#runIncident(row);
    else {
      row.operate(site);
      site.pass(OPERATION_MS);
      const brokers = site.controllerStatus()?.brokers.filter(({ assigned }) => assigned > 0).length;
      if (brokers !== row.brokers) this.#failures.push(`${brokers} brokers have replicas, not ${row.brokers}`);
      this.#expectQuiet("during the operation");
    }
    this.#expectHealthy("afterwards");
    const mismatch = site.prometheus.evaluate();
    return mismatch === null ? this.#failures : [...this.#failures, `alerts: ${mismatch}`];
  }

  #start({ cluster = {}, topics = {} }: Setup): void {
    const site = this.#site;
    site.startOperator();
    site.kubernetes.put(clusterObject(cluster));
    for (const [name, spec] of Object.entries({ orders: { partitions: 4 }, ...topics })) {
      site.kubernetes.put(topicObject(spec, { name }));
    }
    site.pass(MINUTE_MS);
    this.#expectHealthy("at the start");
    this.#expectQuiet("at the start");
  }

  #runIncident(incident: Incident): void {
    const site = this.#site;
    const healthyStatus = site.statusText();
    incident.cause(site, this.#writer);
    const { later = incident, alertsInMinutes } = incident;
    site.pass(MINUTE_MS);
    this.#expectSymptoms(incident, "after 1 min");
    if (incident.staysReady) this.#expectWrites("after 1 min");
    site.pass((alertsInMinutes - 1) * MINUTE_MS);
    this.#expectSymptoms(later, `after ${alertsInMinutes} min`);
    site.prometheus.expect(incident.alerts);
    site.prometheus.expect(incident.alerts, { forMs: site.clock.monotonic() });
    incident.remedy(site);
    site.pass(RECOVERY_MS);
    const statuses = `${healthyStatus}${site.statusText()}`;
    for (const pattern of new Set([...incident.status, ...later.status])) {
      if (pattern.test(statuses)) this.#failures.push(`the status of a healthy cluster matches ${pattern}`);
    }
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
