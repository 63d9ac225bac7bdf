import { silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import type { CertificateIssuer } from "../../ports/certificate-issuer.ts";
import type { ClusterControls } from "../../ports/cluster-control.ts";
import type { KubernetesObject } from "../../ports/kubernetes.ts";
import type { ClusterSpec } from "../../resources/cluster.ts";
import type { SecurityLevel } from "../../resources/cluster-security.ts";
import type { Condition } from "../../resources/conditions.ts";
import type { TopicSpec } from "../../resources/topic.ts";
import type { UserSpec } from "../../resources/user.ts";
import { Caches } from "../caches.ts";
import type { ReconcileMeter } from "../ports.ts";
import { type Reconcilers, startReconcilers } from "../start.ts";
import { brokerWith, type FakeControl, FakeControls } from "./fake-controls.ts";
import { fakeIssuer } from "./fake-issuer.ts";
import { FakePlatform } from "./fake-platform.ts";

export const clusterObject = (
  spec: Partial<ClusterSpec> = {},
  annotations: Record<string, string> = {},
): KubernetesObject => ({
  apiVersion: "tidemark.dev/v1alpha1",
  kind: "Cluster",
  metadata: { name: "shop", namespace: "apps", annotations },
  spec: { replicas: 3, storage: { size: "1Gi" }, ...spec },
});

export const topicObject = (
  spec: Partial<TopicSpec> = {},
  metadata: Partial<KubernetesObject["metadata"]> = {},
): KubernetesObject => ({
  apiVersion: "tidemark.dev/v1alpha1",
  kind: "Topic",
  metadata: { name: "orders", namespace: "apps", ...metadata },
  spec: { clusterRef: { name: "shop" }, ...spec },
});

export const userObject = (
  spec: Partial<UserSpec> = {},
  metadata: Partial<KubernetesObject["metadata"]> = {},
): KubernetesObject => ({
  apiVersion: "tidemark.dev/v1alpha1",
  kind: "User",
  metadata: { name: "billing", namespace: "apps", ...metadata },
  spec: { clusterRef: { name: "shop" }, ...spec },
});

/** An API server, a StatefulSet controller with kubelets, clusters' controllers and reconcilers, on one clock. */
export class World extends FakePlatform {
  readonly clock: FakeClock;
  readonly controls = new FakeControls();
  /** Reconciles by queue and result. */
  readonly reconciles = new Map<string, number>();
  readonly caches: Caches;
  /** A fake, whose methods a test may replace. */
  readonly issuer: CertificateIssuer;
  reconcilers: Reconcilers;
  /** Of the operator; its default image may change under it, as if another one came. */
  readonly version = "1.2.3";
  readonly settings = {
    image: "operator:1",
    brokerImage: "tidemark:1",
    namespace: "system",
    brokerUser: "fixed" as const,
    version: this.version,
    security: "Open" as SecurityLevel,
    domain: "cluster.local",
    clientDnsCacheMs: 0,
  };
  /** Random ids to come; after them it is always the same one. */
  readonly nextIds: string[] = [];
  readonly #startReconcilers: () => Reconcilers;

  /** @param hosting  real controllers, which the reconcilers then use instead of `controls`. */
  constructor(
    namespaces: readonly string[] = [],
    alsoTold?: ReconcileMeter,
    hosting?: { readonly clock: FakeClock; readonly controls: ClusterControls },
  ) {
    super();
    this.clock = hosting?.clock ?? new FakeClock();
    const controls = hosting?.controls ?? this.controls;
    const { clock, kubernetes, reconciles } = this;
    const meter: ReconcileMeter = {
      reconciled(controller, outcome) {
        const key = `${controller} ${outcome.result}`;
        reconciles.set(key, (reconciles.get(key) ?? 0) + 1);
        alsoTold?.reconciled(controller, outcome);
      },
    };
    this.caches = new Caches(kubernetes, namespaces);
    this.issuer = fakeIssuer(clock);
    const random = { next: () => 0.5, id: () => this.nextIds.shift() ?? "f".repeat(32) };
    this.#startReconcilers = () =>
      startReconcilers(
        { clock, kubernetes, controls, meter, random, issuer: this.issuer, logger: silent },
        { caches: this.caches, namespaces, settings: this.settings },
      );
    this.reconcilers = this.#startReconcilers();
  }

  /** Another operator gets the Lease. */
  async takeOver(): Promise<void> {
    await this.reconcilers.stop();
    this.controls.controls.clear();
    this.reconcilers = this.#startReconcilers();
  }

  /** The controller of the cluster that most tests have. */
  get control(): FakeControl {
    const control = this.controls.get({ namespace: "apps", name: "shop" });
    if (control === null) throw new Error("the cluster has no controller yet");
    return control;
  }

  /** Moves on in small steps; Kubernetes' own controllers act in between. */
  async pass(ms = 3000): Promise<void> {
    let passedMs = 0;
    while (passedMs < ms) {
      // Whatever is to happen begins soon; the rest of a long time is only waited for.
      const stepMs = passedMs < 5000 ? 250 : 1000;
      await this.clock.advance(stepMs);
      this.runKubernetes();
      passedMs += stepMs;
    }
    await this.clock.advance(1);
  }

  /** Makes the cluster and lets its three brokers register. */
  async start(spec: Partial<ClusterSpec> = {}, name = "shop"): Promise<void> {
    const cluster = clusterObject(spec);
    this.kubernetes.put({ ...cluster, metadata: { ...cluster.metadata, name } });
    await this.pass();
    const replicas = spec.replicas ?? 3;
    this.controls.get({ namespace: "apps", name })?.set({
      condition: "active",
      brokers: Array.from({ length: replicas }, (_, id) => brokerWith(id)),
    });
    await this.pass();
  }

  /** Changes the Cluster's spec, as a person would. */
  edit(spec: Partial<ClusterSpec>, annotations?: Record<string, string>, name = "shop"): void {
    const cluster = this.kubernetes.see("Cluster", name)!;
    this.kubernetes.put({
      ...cluster,
      metadata: { ...cluster.metadata, ...(annotations === undefined ? {} : { annotations }) },
      spec: { ...(cluster["spec"] as ClusterSpec), ...spec },
    });
  }

  condition(
    type: string,
    kind: "Cluster" | "Topic" | "User" | "Schema" = "Cluster",
    name = "shop",
  ): Condition | undefined {
    const status = this.kubernetes.see(kind, name)?.["status"] as { conditions?: readonly Condition[] } | undefined;
    return status?.conditions?.find((condition) => condition.type === type);
  }

  /** Changes the Cluster's spec to this and nothing else. */
  replaceSpec(spec: ClusterSpec): void {
    this.kubernetes.put({ ...this.kubernetes.see("Cluster", "shop")!, spec });
  }
}
