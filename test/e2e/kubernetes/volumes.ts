/* Helpers for the scenarios that expand, replace or rescue volumes. */
import type { V1PersistentVolumeClaim } from "@kubernetes/client-node";
import { until } from "../../harness/kubernetes/shell.ts";
import { killContainer } from "./containers.ts";
import type { Context } from "./context.ts";
import { SWITCHES_NAME, SWITCHES_NAMESPACE, type Switch } from "./infrastructure/switches.ts";
import type { AwaitedCondition, Place } from "./kube.ts";

export const PATIENTLY = { limitMs: 420_000, stepMs: 1000 };

export async function switchResizer({ kube }: Context, setting: Switch): Promise<void> {
  const metadata = { name: SWITCHES_NAME, namespace: SWITCHES_NAMESPACE };
  await kube.apply({ apiVersion: "v1", kind: "ConfigMap", metadata, data: { resizer: setting } });
}

/** The Cluster must be the only one in its namespace. */
export async function claimsOf({ kube }: Context, { namespace }: Place): Promise<V1PersistentVolumeClaim[]> {
  return (await kube.core.listNamespacedPersistentVolumeClaim({ namespace })).items;
}

/** @returns a function that counts how many of the present PVCs have since been deleted, or are terminating. */
export async function countDeletions(context: Context, cluster: Place): Promise<() => Promise<number>> {
  const uids = async (): Promise<(string | undefined)[]> => {
    const kept = (await claimsOf(context, cluster)).filter(({ metadata }) => metadata?.deletionTimestamp === undefined);
    return kept.map(({ metadata }) => metadata?.uid);
  };
  const before = await uids();
  return async () => before.length - (await uids()).filter((uid) => before.includes(uid)).length;
}

/** Waits for a condition of the current generation whose message matches `says`. @returns the match. */
export function reported(
  { kube }: Context,
  cluster: Place,
  { says = /.*/, ...awaited }: AwaitedCondition & { readonly says?: RegExp },
): Promise<string> {
  const match = async (): Promise<string> => {
    const { status } = await kube.condition("Cluster", cluster, { ...awaited, limitMs: 0 });
    const message = status?.conditions?.find(({ type }) => type === awaited.type)?.message ?? "";
    const found = says.exec(message);
    if (found === null) throw new Error(`its message is: ${message}`);
    return found[0];
  };
  return until(`${awaited.type} matches ${says}`, match, PATIENTLY);
}

/** Kills the active operator, and waits until the Lease has a new holder. */
export async function killOperator({ kube, operatorNamespace }: Context): Promise<void> {
  const holder = await kube.leaseHolder(operatorNamespace);
  await killContainer(await kube.activeOperator(operatorNamespace));
  const hasMoved = async (): Promise<boolean> => ![holder, ""].includes(await kube.leaseHolder(operatorNamespace));
  await until("another operator holds the Lease", hasMoved, PATIENTLY);
}
