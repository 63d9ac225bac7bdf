import { TidemarkError } from "#base/errors.ts";
import { objectPath } from "../../operator/adapters/kubernetes/paths.ts";
import { dataOf, type KubernetesObject, objectKey } from "../../operator/ports/kubernetes.ts";
import { namesOf } from "../../operator/specs/naming.ts";
import { LIST_KEY, reportNameOf, type TenantList, tenantListIn } from "../../operator/specs/tenant-report.ts";
import { type ClusterApi, findCluster, withClusterApi } from "../client/kubernetes/kubernetes-access.ts";
import { isStale } from "../kubernetes-status.ts";
import { endWithReader, warn } from "../terminal/exit.ts";
import { type Output, print } from "../terminal/table.ts";
import { bytesText, counted } from "../terminal/units.ts";

interface ListOptions {
  readonly cluster: string;
  readonly kubeconfig?: string;
  readonly context?: string;
  readonly output: Output;
}

type Tenant = TenantList["tenants"][number];

/** `tidemark tenants list`: prints the figures that the operator wrote last. */
export function listTenants({ cluster, kubeconfig, context, output }: ListOptions): Promise<void> {
  endWithReader();
  return withClusterApi(cluster, { file: kubeconfig ?? null, context: context ?? null }, async (api) => {
    const list = await readList(api);
    const { status = {} } = (await findCluster(api)).resource;
    const { tenants, omittedCount } = list ?? { tenants: [], omittedCount: 0 };
    if (isStale(status, Date.now())) warn("these figures are stale; is the operator running?");
    else if (status.conditions?.some(({ type, status: value }) => type === "Ready" && value === "Unknown") === true) {
      warn("these figures may be stale, because the Cluster's controller is not active; see `tidemark status`");
    }
    if (list === null) warn(`the operator has reported no tenants of Cluster ${objectKey(api.place)}`);
    if (omittedCount > 0) warn(`the list omits ${counted(omittedCount, "tenant")}; the operator's metrics have all`);
    print(output, { json: tenants.map(jsonOf), rows: [HEADS, ...tenants.map(rowOf)] });
  });
}

/** Null if the operator has not written one. */
async function readList(api: ClusterApi): Promise<TenantList | null> {
  const { place, ask } = api;
  const name = { ...place, name: namesOf(place.name).tenants };
  const answer = await ask(objectPath({ kind: "ConfigMap", ...name }));
  if (answer.status === 404) return null;
  if (answer.status === 403) {
    const advice = `a tenant finds its own usage with \`kubectl describe configmap ${reportNameOf(place)} -n TENANT\``;
    throw new TidemarkError("REFUSED", `no permission to read ConfigMap ${objectKey(name)}; ${advice}`);
  }
  if (answer.status !== 200) {
    // It reports an unreachable server and rejected credentials as other commands do.
    await findCluster(api);
    throw new TidemarkError("REFUSED", `ConfigMap ${objectKey(name)} cannot be read: ${answer.message}`);
  }
  const list = tenantListIn(dataOf(answer.body as KubernetesObject)[LIST_KEY]);
  if (list !== null) return list;
  const advice = "delete it, and the operator writes it again";
  throw new TidemarkError("BAD_INPUT", `ConfigMap ${objectKey(name)} has no valid ${LIST_KEY}; ${advice}`);
}

/** Null stands for an unknown value in `usage`, and for no limit in `limits`. */
const jsonOf = ({ namespace, usage, limits: { maxPartitions, maxStorageBytes, totalQuotas } }: Tenant): object => ({
  namespace,
  usage,
  limits: {
    maxPartitions: maxPartitions ?? null,
    maxStorageBytes: maxStorageBytes ?? null,
    producerByteRate: totalQuotas?.producer_byte_rate ?? null,
    consumerByteRate: totalQuotas?.consumer_byte_rate ?? null,
  },
});

const HEADS = ["TENANT", "PARTITIONS", "STORAGE", "STATE", "IN", "QUOTA IN", "OUT", "QUOTA OUT", "THROTTLED"];

const rateText = (bytesPerSecond: number): string => `${bytesText(bytesPerSecond)}/s`;

function rowOf({ namespace, usage, limits }: Tenant): string[] {
  const measured = (value: number | null, text: (value: number) => string): string =>
    value === null ? "unknown" : text(value);
  const of = (limit: number | undefined, text: (value: number) => string): string =>
    limit === undefined ? "" : ` of ${text(limit)}`;
  const quota = (limit: number | undefined): string => (limit === undefined ? "-" : `${rateText(limit)} per broker`);
  return [
    namespace,
    usage.partitions + of(limits.maxPartitions, String),
    measured(usage.storageBytes, bytesText) + of(limits.maxStorageBytes, bytesText),
    usage.storageState,
    measured(usage.bytesInPerSecond, rateText),
    quota(limits.totalQuotas?.producer_byte_rate),
    measured(usage.bytesOutPerSecond, rateText),
    quota(limits.totalQuotas?.consumer_byte_rate),
    measured(usage.throttleMsPerSecond, (throttleMs) => `${throttleMs} ms/s`),
  ];
}
