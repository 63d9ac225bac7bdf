import { limitsIn, prefixesIn } from "#contract/tenancy.ts";
import { dataOf, type KubernetesObject, type ObjectName } from "../../ports/kubernetes.ts";
import { NO_USAGE, usageLimitsOf } from "../../ports/tenant-overview.ts";
import type { ClusterResource } from "../../specs/custom-resources.ts";
import { labelsOf, namesOf } from "../../specs/naming.ts";
import {
  LIST_KEY,
  LISTED_TENANTS_MAX,
  reportedUsageOf,
  type StorageState,
  type TenantList,
  type TenantReport,
  tenantListIn,
} from "../../specs/tenant-report.ts";
import type { Caches } from "../caches.ts";
import { isAllowed, mayBeAllowed } from "../cluster-reference.ts";
import type { ReconcilerPorts } from "../ports.ts";
import { clusterWithLimits } from "../recorded-security.ts";
import { tenancyOf } from "../tenant-limits.ts";
import { ReportWriter } from "./report-writer.ts";
import { ReportedTenant } from "./reported-tenant.ts";

interface Member {
  readonly tenant: ReportedTenant;
  /** The namespace's Topics and Users of this Cluster, by uid. */
  readonly resources: Map<string, KubernetesObject>;
}

/** Reports the limits and usage of one Cluster's tenants: to each tenant its own, and all to the administrator. */
export class ReportedTenants {
  readonly #ports: ReconcilerPorts;
  readonly #caches: Caches;
  readonly #name: ObjectName;
  readonly #listName: ObjectName;
  readonly #list: ReportWriter;
  /** By namespace, whether or not the Cluster allows it. */
  readonly #members = new Map<string, Member>();
  /** By namespace. Null until the list of the previous operator is read, which keeps Events from repeating. */
  #states: ReadonlyMap<string, StorageState> | null = null;

  constructor(ports: ReconcilerPorts, caches: Caches, name: ObjectName) {
    this.#ports = ports;
    this.#caches = caches;
    this.#name = name;
    this.#listName = { namespace: name.namespace, name: namesOf(name.name).tenants };
    this.#list = new ReportWriter(ports, caches, this.#listName);
  }

  get hasMembers(): boolean {
    return this.#members.size > 0;
  }

  /** @param resource  a Topic or User outside the Cluster's namespace. */
  add(resource: KubernetesObject): void {
    const { apiVersion, kind } = resource;
    const { namespace = "", name, uid = "" } = resource.metadata;
    const { resources } = this.#members.getOrInsertComputed(namespace, () => ({
      tenant: new ReportedTenant(this.#ports, this.#caches, { cluster: this.#name, namespace }),
      resources: new Map(),
    }));
    resources.set(uid, { apiVersion, kind, metadata: { namespace, name, uid } });
  }

  remove({ metadata: { namespace = "", uid = "" } }: KubernetesObject): void {
    this.#members.get(namespace)?.resources.delete(uid);
  }

  /** @returns whether the figures must be polled, because no watch reports their changes. */
  async update(): Promise<boolean> {
    const { namespace } = this.#name;
    const unsynced = this.#caches.unsyncedIn(namespace);
    // The Secret may have recorded limits.
    if ((["Cluster", "Secret", "ConfigMap"] as const).some((kind) => unsynced.includes(kind))) return true;
    const found = clusterWithLimits(this.#caches, this.#name);
    const cluster = found?.metadata.deletionTimestamp === undefined ? found : null;
    const allowed = new Map<string, { tenant: ReportedTenant; owner: KubernetesObject }>();
    let isDue = false;
    for (const [member, { tenant, resources }] of this.#members) {
      const owner = this.#firstExisting(resources);
      if (owner === null) this.#members.delete(member);
      else if (cluster !== null && isAllowed(cluster, member)) allowed.set(member, { tenant, owner });
      else if (cluster !== null && mayBeAllowed(cluster, member)) isDue = true;
      else isDue = !(await tenant.withdraw()) || isDue;
    }
    return (cluster !== null && (await this.#report(cluster, allowed))) || isDue;
  }

  /** Also forgets resources that are being deleted, or that a new one of their name has replaced. */
  #firstExisting(resources: Member["resources"]): KubernetesObject | null {
    for (const [uid, resource] of resources) {
      const { namespace = "", name } = resource.metadata;
      const cache = resource.kind === "Topic" ? this.#caches.topics : this.#caches.users;
      const current = cache.get({ namespace, name })?.metadata;
      if (current?.uid === uid && current.deletionTimestamp === undefined) return resource;
      resources.delete(uid);
    }
    return null;
  }

  async #report(
    cluster: ClusterResource,
    allowed: ReadonlyMap<string, { tenant: ReportedTenant; owner: KubernetesObject }>,
  ): Promise<boolean> {
    const answer = (await this.#ports.controls.get(this.#name)?.read("tenants")) ?? null;
    if (answer === null) return true;
    const states = (this.#states ??= this.#listedStates());
    const tenancy = tenancyOf(cluster);
    const usages = new Map(answer.tenants.map(({ namespace, usage }) => [namespace, usage]));
    const reports = [...new Set([...usages.keys(), ...allowed.keys()])].sort().map((namespace): TenantReport => {
      const limits = { ...limitsIn(tenancy, namespace), topicPrefixes: prefixesIn(tenancy, namespace) };
      const before = states.get(namespace) ?? "Normal";
      const usage = reportedUsageOf({ usage: usages.get(namespace) ?? NO_USAGE, limits, before });
      return { namespace, limits, usage };
    });
    this.#states = statesOf(reports);
    for (const report of reports) {
      const { namespace } = report;
      const member = allowed.get(namespace);
      const news = { report, stateBefore: states.get(namespace) ?? "Normal", problems: answer.problems.get(namespace) };
      await member?.tenant.update({ ...news, owner: member.owner });
    }
    return !(await this.#writeList(cluster, reports)) || reports.length > 0;
  }

  #listedStates(): ReadonlyMap<string, StorageState> {
    return statesOf(tenantListIn(dataOf(this.#caches.get("ConfigMap", this.#listName))[LIST_KEY])?.tenants ?? []);
  }

  #writeList(cluster: ClusterResource, reports: readonly TenantReport[]): Promise<boolean> {
    const tenants = reports.slice(0, LISTED_TENANTS_MAX).map((one) => ({ ...one, limits: usageLimitsOf(one.limits) }));
    const list: TenantList = { tenants, omittedCount: reports.length - tenants.length };
    const essence = tenants.map(({ usage, ...rest }) => [rest, usage.storageState, usage.storageBytes === null]);
    return this.#list.write({
      data: { [LIST_KEY]: JSON.stringify(list) },
      essence: JSON.stringify(essence),
      creation: tenants.length === 0 ? null : { owner: cluster, labels: labelsOf(this.#name.name) },
    });
  }
}

const statesOf = (reports: TenantList["tenants"]): ReadonlyMap<string, StorageState> =>
  new Map(reports.map(({ namespace, usage }) => [namespace, usage.storageState]));
