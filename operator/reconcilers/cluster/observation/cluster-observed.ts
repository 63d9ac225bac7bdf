import type { ClusterOverview } from "../../../ports/cluster-overview.ts";
import type { Kind, KubernetesObject } from "../../../ports/kubernetes.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import type { SecurityLevel } from "../../../resources/cluster-security.ts";
import type { CertificatesObserved } from "../certificates/listener-certificates.ts";
import type { HoldPlan } from "../plans/hold-plan.ts";
import type { Displacement } from "./displacements.ts";
import type { VolumesObserved } from "./lost-volumes.ts";
import type { Racks } from "./node-racks.ts";
import type { HostObserved } from "../status/operator-conditions.ts";
import type { BrokerPod } from "./pods.ts";
import type { RoutesObserved } from "./route-observer.ts";
import type { SharingObserved } from "./shared-nodes.ts";
import type { Claim } from "../plans/storage-plan.ts";
import type { NodesObserved } from "../volumes/nodes-observed.ts";

/** Where and with what the operator runs. */
export interface OperatorSettings {
  /** Its own image, which consoles run too. */
  readonly image: string;
  readonly brokerImage: string;
  readonly namespace: string;
  /** Who brokers run as: a user of ours, or whom the platform chooses. */
  readonly brokerUser: "fixed" | "platform";
  /** Its own. */
  readonly version: string;
  /** `spec.security` of new Clusters that do not say it. */
  readonly security: SecurityLevel;
  /** DNS domain of the Kubernetes cluster, such as cluster.local. */
  readonly domain: string;
  /** How long clients may resolve the name of a recreated pod to its old IP address. */
  readonly clientDnsCacheMs: number;
}

/** What earlier steps had for an answer; kept by the shell, for as long as it lives. */
export interface ClusterMemory {
  /** What the API server or the controller refused, by what was asked; gone once it is taken. */
  readonly refusals: ReadonlyMap<string, string>;
  readonly rebalanceLeft: number | null;
  /** The `ScalePlan.layout` of the last finished rebalance. Repeating it would leave the same brokers empty. */
  readonly balancedLayout: string | null;
  /** What a deleted Cluster of this name had is still being removed. */
  readonly isPreceded: boolean;
  /** What counts while `spec.security` is left out; null: not known yet. */
  readonly security: SecurityLevel | null;
}

/** One look at a Cluster and at all that belongs to it. */
export interface ClusterObserved {
  readonly settings: OperatorSettings;
  readonly cluster: ClusterResource;
  readonly statefulSet: KubernetesObject | null;
  readonly configMap: KubernetesObject | null;
  /** With the token, the authorities and the certificate. */
  readonly lastingSecrets: readonly KubernetesObject[];
  /** Brokers can be given a certificate. */
  readonly hasCertificate: boolean;
  readonly certificates: CertificatesObserved;
  readonly hold: HoldPlan;
  readonly services: readonly KubernetesObject[];
  readonly routes: RoutesObserved;
  /** Budgets, policies, monitors and the like: what is looked up by kind and name. */
  readonly others: readonly KubernetesObject[];
  readonly pods: readonly BrokerPod[];
  /** Kinds of which nothing can be concluded from absence: the API server does not let them be read here. */
  readonly unread: ReadonlySet<Kind>;
  readonly claims: readonly Claim[];
  /** See `ExpansionProbe`. */
  readonly expansionRefusal: string | null;
  /** See `ClusterQuestions.replicaBytes`. Null unless a smaller volume may be created, and the sizes are known. */
  readonly replicaBytes: ReadonlyMap<number, number> | null;
  /** The names of PVCs and missing pods for which Kubernetes has made no progress. See `ProgressDeadlines`. */
  readonly overdue: ReadonlySet<string>;
  readonly racks: Racks;
  readonly volumes: VolumesObserved;
  readonly nodes: NodesObserved;
  readonly displacements: readonly Displacement[];
  /** The objects of specs/placeholder.ts. */
  readonly placeholder: Readonly<Record<"statefulSet" | "pod", KubernetesObject | null>>;
  readonly sharing: SharingObserved;
  /** Null before there is a controller. */
  readonly status: ClusterOverview | null;
  readonly host: HostObserved;
  readonly memory: ClusterMemory;
  /** The Cluster, as namespace/name, that takes the operator's image before this one; null when none does. */
  readonly waitsFor: string | null;
  /** Wall clock. */
  readonly nowMs: number;
}

/** The controller's word, while it may be relied upon. */
export const activeControllerStatus = ({ status }: ClusterObserved): ClusterOverview | null =>
  status?.condition === "active" ? status : null;
