import { type KubernetesObject, type ObjectName, objectKey } from "../../ports/kubernetes.ts";
import type { TenantProblems } from "../../ports/tenant-overview.ts";
import { MANAGED_LABELS } from "../../specs/naming.ts";
import {
  REPORT_KEY,
  reportNameOf,
  type StorageState,
  SUMMARY_KEY,
  summaryText,
  type TenantReport,
} from "../../specs/tenant-report.ts";
import type { Caches } from "../caches.ts";
import type { ReconcilerPorts } from "../ports.ts";
import { ReportWriter } from "./report-writer.ts";
import { problemEvents, storageEvent } from "./tenant-events.ts";

/** Without the label of the Cluster, which would name a Cluster in the tenant's namespace. */
const LABELS = { ...MANAGED_LABELS, "app.kubernetes.io/component": "tenant-usage" };

export interface TenantNews {
  readonly report: TenantReport;
  readonly stateBefore: StorageState;
  readonly problems: TenantProblems | undefined;
  /** A Topic or User of the tenant. An owner must be in the ConfigMap's namespace, so the Cluster cannot be one. */
  readonly owner: KubernetesObject;
}

/** What one namespace sees of one Cluster: a ConfigMap, and the Events about it. */
export class ReportedTenant {
  readonly #ports: ReconcilerPorts;
  readonly #cluster: ObjectName;
  readonly #writer: ReportWriter;
  /** The messages of the current problems, which have had their Events. */
  #warned: ReadonlySet<string> = new Set();

  constructor(ports: ReconcilerPorts, caches: Caches, of: { cluster: ObjectName; namespace: string }) {
    this.#ports = ports;
    this.#cluster = of.cluster;
    this.#writer = new ReportWriter(ports, caches, { namespace: of.namespace, name: reportNameOf(of.cluster) });
  }

  async update({ report, stateBefore, problems, owner }: TenantNews): Promise<void> {
    const { limits, usage } = report;
    await this.#writer.write({
      data: { [SUMMARY_KEY]: summaryText(report), [REPORT_KEY]: `${JSON.stringify(report, null, 2)}\n` },
      essence: JSON.stringify([limits, usage.partitions, usage.storageState, usage.storageBytes === null]),
      creation: { owner, labels: LABELS },
    });
    const warnings = problems === undefined ? [] : problemEvents(problems);
    const events = [storageEvent(report, stateBefore), ...warnings.filter(({ message }) => !this.#warned.has(message))];
    this.#warned = new Set(warnings.map(({ message }) => message));
    for (const event of events) if (event !== null) this.#ports.kubernetes.event(this.#writer.object, event);
  }

  /**
   * Removes figures that are no longer updated. The operator has no permission to delete ConfigMaps.
   * @returns false if a write is still due.
   */
  withdraw(): Promise<boolean> {
    const summary = `This namespace is not a tenant of Cluster ${objectKey(this.#cluster)}.\n`;
    return this.#writer.write({ data: { [SUMMARY_KEY]: summary, [REPORT_KEY]: null }, essence: "", creation: null });
  }
}
