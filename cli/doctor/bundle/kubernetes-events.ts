import type { CoreV1Event, V1ObjectReference } from "@kubernetes/client-node";
import { fieldsOf, type KubernetesObject, type ObjectName } from "../../../operator/ports/kubernetes.ts";
import { namesOf } from "../../../operator/specs/naming.ts";
import { CONTAINERS } from "./allowed-fields.ts";
import type { ApiReader } from "./api-reader.ts";
import type { BundleContents } from "./bundle-contents.ts";
import { ObjectList } from "./object-list.ts";

const FILE = "events.json";
/** The Events of thousands of Topics must not displace those of the pods. */
const EVENTS_PER_KIND_MAX = 5000;
/** Tidemark's operator, and the components of Kubernetes. */
const TRUSTED_SOURCE = /^(?:tidemark-operator|kubelet|default-scheduler|controllermanager|[a-z-]+-controller)$/;
/**
 * CSI drivers, load balancer controllers, schedulers and autoscalers choose their own names, so their reasons identify
 * them. Other tools, such as policy engines, may quote any field of the same objects.
 */
const CAUSE_REASONS: ReadonlyMap<string, RegExp> = new Map([
  ["PersistentVolumeClaim", /Provision|Resiz|Volume/],
  ["Service", /LoadBalancer|Allocat|^Failed(?:Build|Deploy)Model$/],
  ["Pod", /^(?:FailedScheduling|NotTriggerScaleUp|FailedScaleUp)$/],
]);
/** A trusted source's Events about these kinds are needed most when the objects are deleted or unreadable. */
const ESSENTIAL_KINDS: readonly string[] = ["Cluster", "Pod"];

interface Subjects {
  readonly place: ObjectName;
  /** Of the brokers. Empty if the Cluster is unreadable. */
  readonly ordinals: readonly number[];
  /** The names of the listeners. Empty if the Cluster is unreadable. */
  readonly listeners: readonly string[];
  /** The Cluster and its resources, as far as they can be read. */
  readonly objects: Promise<readonly KubernetesObject[]>;
}

const keyOf = ({ kind, name }: V1ObjectReference): string => `${kind}/${name}`;

/** Whether the name alone shows that the object is the Cluster's. The object may be deleted or unreadable. */
function hasOwnName({ kind, name = "" }: V1ObjectReference, { place, listeners }: Subjects): boolean {
  const names = namesOf(place.name);
  const ordinal = Number.parseInt(name.split(`${names.statefulSet}-`)[1] ?? "", 10);
  switch (kind) {
    case "Cluster":
      return name === place.name;
    case "StatefulSet":
      return name === names.statefulSet;
    case "Pod":
      return name === names.pod(ordinal);
    case "PersistentVolumeClaim":
      return name === names.claim(ordinal);
    case "Service":
      return listeners.some((one) => name === names.listener(one) || name === names.brokerListener(one, ordinal));
    default:
      return false;
  }
}

/** Whether the object may turn out to be the Cluster's, once the other lists have been read. */
function isCandidate({ kind, name = "" }: V1ObjectReference, cluster: string): boolean {
  const names = namesOf(cluster);
  if (kind === "Pod") return [names.console, names.mirror].some((one) => name.startsWith(one));
  return kind === "Topic" || kind === "User" || name.startsWith(cluster);
}

/** @param isMasked  whether the redactor knows the values of the object that the message might quote. */
function entryOf(object: KubernetesObject, isMasked: boolean): object {
  const { involvedObject, source, reportingComponent, message, ...event } = fieldsOf<CoreV1Event>(object);
  const component = source?.component || reportingComponent || "";
  const kind = involvedObject?.kind ?? "";
  const isCause = CAUSE_REASONS.get(kind)?.test(event.reason ?? "") === true;
  // The kubelet quotes the commands and the output of a sidecar's probes and hooks.
  const container = /\{(.*)\}/.exec(involvedObject?.fieldPath ?? "")?.[1];
  const isAboutSidecar = container !== undefined && !CONTAINERS.includes(container);
  const isTrusted = TRUSTED_SOURCE.test(component);
  const isAllowed = !isAboutSidecar && (isMasked ? isTrusted || isCause : isTrusted && ESSENTIAL_KINDS.includes(kind));
  return { ...event, involvedObject, component, ...(isAllowed && { message }) };
}

/** Adds the Events of the Cluster and its resources, however many other Events the namespace has. */
export async function collectEvents(contents: BundleContents, api: ApiReader, subjects: Subjects): Promise<void> {
  const { namespace, name: cluster } = subjects.place;
  const subjectOf = (event: KubernetesObject): V1ObjectReference => fieldsOf<CoreV1Event>(event).involvedObject ?? {};
  const counts = new Map<string, number>();
  const isWanted = (event: KubernetesObject): boolean => {
    const subject = subjectOf(event);
    if (hasOwnName(subject, subjects)) return true;
    if (!isCandidate(subject, cluster)) return false;
    const kind = subject.kind ?? "";
    const count = counts.get(kind) ?? 0;
    counts.set(kind, count + 1);
    if (count === EVENTS_PER_KIND_MAX) contents.lacks(FILE, `it has only ${count} Events of ${kind} resources`);
    return count < EVENTS_PER_KIND_MAX;
  };
  const list = new ObjectList(contents, api, { file: FILE, isWanted });
  if (!(await list.read({ kind: "Event", namespace }))) {
    const { statefulSet, pod, claim } = namesOf(cluster);
    // The API server scans the namespace for each field selector, so these requests are only a sequential fallback.
    for (const name of [cluster, statefulSet, ...subjects.ordinals.flatMap((one) => [pod(one), claim(one)])]) {
      const selectors = { fieldSelector: `involvedObject.name=${name}` };
      if (!(await list.read({ kind: "Event", namespace, selectors }, { part: name }))) break;
    }
  }
  const read = new Set((await subjects.objects).map(({ kind, metadata }) => `${kind}/${metadata.name}`));
  list.addToBundle((event) => {
    const subject = subjectOf(event);
    const isRead = read.has(keyOf(subject));
    // The operator copies an object's annotations and variables from the Cluster.
    return isRead || hasOwnName(subject, subjects) ? [entryOf(event, isRead || read.has(`Cluster/${cluster}`))] : [];
  });
}
