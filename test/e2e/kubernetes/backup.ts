import path from "node:path";
import { inNode } from "./cluster/docker.ts";
import { until } from "../../harness/kubernetes/shell.ts";
import { locationOf } from "./infrastructure/provisioner.ts";
import type { Kube } from "./kube.ts";

/* Saves objects and volumes as docs/how-to/backup.md describes, and as Velero does. */

export interface Saved {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  readonly spec?: Readonly<Record<string, unknown>>;
}

/** What Kubernetes has chosen for the original, and chooses again for its copy. */
const ASSIGNED_FIELDS = ["clusterIP", "clusterIPs", "nodeName", "priority", "volumeName"];

/** Without uid, owners and status. */
function restorable({ metadata, spec, ...object }: Saved & { status?: unknown }): Saved {
  const { status: _, ...rest } = object;
  const { name, namespace = "", labels = {}, annotations = {} } = metadata;
  const kept = Object.entries(annotations).filter(([key]) => !/^(pv|volume)\..*kubernetes\.io\//.test(key));
  const fields = Object.entries(spec ?? {}).filter(
    ([key, value]) => !ASSIGNED_FIELDS.includes(key) || value === "None",
  );
  return {
    ...rest,
    metadata: { name, namespace, labels, annotations: Object.fromEntries(kept) },
    ...(spec === undefined ? {} : { spec: Object.fromEntries(fields) }),
  };
}

export async function saveObjects(kube: Kube, namespace: string, resources: readonly string[]): Promise<Saved[]> {
  const listed = await kube.kubectl(["--namespace", namespace, "get", resources.join(), "--output=json"]);
  return (JSON.parse(listed) as { items: Saved[] }).items.map(restorable);
}

/** Copies the directory of every PVC while brokers run. @returns PersistentVolumes for PVCs of the same names. */
export async function copyVolumes(kube: Kube, namespace: string): Promise<object[]> {
  const { items } = await kube.core.listPersistentVolume();
  const volumes = items.filter(
    ({ spec, status }) => spec?.claimRef?.namespace === namespace && status?.phase === "Bound",
  );
  const copies: object[] = [];
  for (const volume of volumes) {
    const { metadata, spec } = volume;
    const { node, directory: source } = locationOf(volume);
    const copy = path.join(path.dirname(source), `copy-of-${path.basename(source)}`);
    // The broker may rename a temporary file while it is being copied.
    const isCopied = async (): Promise<boolean> =>
      (await inNode(node, ["cp", "--archive", `${source}/.`, copy])) === "";
    await until(`${source} is copied`, isCopied, { limitMs: 10_000 });
    copies.push({
      apiVersion: "v1",
      kind: "PersistentVolume",
      metadata: { name: `copy-of-${metadata?.name}`, annotations: metadata?.annotations },
      spec: { ...spec, local: { path: copy }, claimRef: { namespace, name: spec?.claimRef?.name } },
    });
  }
  return copies;
}

/** Creates the objects in this order. Like Velero, it skips those that exist. */
export async function restoreObjects(kube: Kube, objects: readonly object[]): Promise<void> {
  const list = JSON.stringify({ apiVersion: "v1", kind: "List", items: objects });
  try {
    await kube.kubectl(["create", "--validate=false", "--filename=-"], list);
  } catch (error) {
    const output = Error.isError(error) && Error.isError(error.cause) ? error.cause.message : String(error);
    const errors = output.split("\n").filter((line) => /^error/i.test(line));
    const other = errors.find((line) => !line.includes("(AlreadyExists)"));
    if (errors.length === 0 || other !== undefined) throw new Error(other ?? output, { cause: error });
  }
}
