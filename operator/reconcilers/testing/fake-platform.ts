import type { Clock } from "#base/clock.ts";
import type { KubernetesObject } from "../../ports/kubernetes.ts";
import { timestamp } from "../../resources/timestamp.ts";
import { hashOf } from "../../specs/hash.ts";
import { FakeKubernetes } from "./fake-kubernetes.ts";

interface StatefulSetSpec {
  readonly replicas: number;
  readonly template: {
    readonly metadata: object;
    readonly spec: {
      readonly containers: readonly object[];
      readonly volumes?: object;
      readonly nodeSelector?: object;
    };
  };
}

/** An API server, a StatefulSet controller, kubelets and a cloud provider, without an operator. */
export abstract class FakePlatform {
  abstract readonly clock: Clock;
  readonly kubernetes = new FakeKubernetes();
  /** What becomes of a new pod: ready, starting, or Kubernetes' word for why it does not run. */
  podFate: (pod: string, template: object) => string = () => "ready";
  /** The node that a new pod is scheduled to; "" for none. */
  nodeOf: (pod: string) => string = () => "n1";
  /** Whether load balancers get addresses. */
  hasBalancers = true;
  /** Whether claims get volumes. */
  hasVolumes = true;
  #pods = 0;
  #addresses = 0;

  /** What a StatefulSet controller, kubelets, the API server and a cloud would do. */
  runKubernetes(): void {
    for (const statefulSet of this.kubernetes.all("StatefulSet")) this.#runStatefulSet(statefulSet);
    for (const pod of this.kubernetes.all("Pod")) this.#collectPod(pod);
    for (const service of this.kubernetes.all("Service")) this.#runService(service);
    for (const claim of this.kubernetes.all("PersistentVolumeClaim")) this.#bindClaim(claim);
  }

  /** The operator orphans the brokers' pods when it deletes their StatefulSet, but not a placeholder's pod. */
  #collectPod({ metadata: { name, namespace = "", ownerReferences: [owner] = [] } }: KubernetesObject): void {
    if (owner?.name.endsWith("-placeholder") !== true) return;
    const isOwned = this.kubernetes.see("StatefulSet", owner.name, namespace)?.metadata.uid === owner.uid;
    if (!isOwned) this.kubernetes.remove({ kind: "Pod", namespace, name });
  }

  #runService(service: KubernetesObject): void {
    const spec = service["spec"] as { type?: string; ports?: { nodePort?: number }[] };
    const [port] = spec.ports ?? [];
    if (spec.type === "NodePort" && port !== undefined && port.nodePort === undefined) {
      const ports = [{ ...port, nodePort: 30_000 + this.#addresses++ }];
      this.kubernetes.put({ ...service, spec: { ...spec, ports } });
    }
    if (spec.type === "LoadBalancer" && service["status"] === undefined && this.hasBalancers) {
      const ingress = [{ ip: `192.0.2.${++this.#addresses}` }];
      this.kubernetes.put({ ...service, status: { loadBalancer: { ingress } } });
    }
  }

  #runStatefulSet(statefulSet: KubernetesObject): void {
    const { replicas, template } = statefulSet["spec"] as StatefulSetSpec;
    const { name, namespace = "", generation = 0 } = statefulSet.metadata;
    const updateRevision = (): string => `${name}-${hashOf(template).slice(0, 8)}`;
    const status = statefulSet["status"] as { observedGeneration?: number } | undefined;
    if (status?.observedGeneration !== generation) {
      this.kubernetes.put({
        ...statefulSet,
        ...(status === undefined && {
          metadata: { ...statefulSet.metadata, creationTimestamp: timestamp(this.clock.now()) },
        }),
        status: { observedGeneration: generation, updateRevision: updateRevision() },
      });
    }
    for (let ordinal = 0; ordinal < replicas; ordinal++) {
      const pod = `${name}-${ordinal}`;
      if (this.kubernetes.see("Pod", pod, namespace) === null)
        this.#makePod(pod, { statefulSet, template, updateRevision: updateRevision() });
      if (this.kubernetes.see("PersistentVolumeClaim", `data-${pod}`, namespace) === null) {
        this.#makeClaim(statefulSet, `data-${pod}`);
      }
    }
    for (const pod of this.kubernetes.all("Pod")) {
      const ordinal = Number(/-(\d+)$/.exec(pod.metadata.name)?.[1]);
      if (pod.metadata.name.startsWith(name) && ordinal >= replicas) {
        this.kubernetes.remove({ kind: "Pod", namespace, name: pod.metadata.name });
      }
    }
  }

  #makePod(
    name: string,
    {
      statefulSet,
      template,
      updateRevision,
    }: { statefulSet: KubernetesObject; template: StatefulSetSpec["template"]; updateRevision: string },
  ): void {
    const { apiVersion, kind, metadata: owner } = statefulSet;
    const { labels, annotations } = template.metadata as KubernetesObject["metadata"];
    const metadata = {
      name,
      namespace: owner.namespace ?? "",
      uid: `pod-${++this.#pods}`,
      ownerReferences: [{ apiVersion, kind, name: owner.name, uid: owner.uid ?? "", controller: true }],
      creationTimestamp: timestamp(this.clock.now()),
      labels: { ...labels, "controller-revision-hash": updateRevision },
      annotations: annotations ?? {},
    };
    const fate = this.podFate(name, template);
    const { containers, volumes, nodeSelector } = template.spec;
    const spec = { nodeName: this.nodeOf(name), containers, volumes, ...(nodeSelector && { nodeSelector }) };
    this.kubernetes.put({ apiVersion: "v1", kind: "Pod", metadata, spec, status: this.#podStatus(name, fate) });
  }

  setPod(name: string, fate: string): void {
    const pod = this.kubernetes.see("Pod", name)!;
    this.kubernetes.put({ ...pod, status: this.#podStatus(name, fate) });
  }

  #podStatus(pod: string, fate: string): object {
    const isReady = fate === "ready";
    const lastTransitionTime = timestamp(this.clock.now());
    const conditions = [{ type: "Ready", status: isReady ? "True" : "False", lastTransitionTime }];
    const isRunning = isReady || fate === "starting";
    const state = isRunning ? { running: {} } : { waiting: { reason: fate, message: "as the test wants" } };
    const hostIP = `10.1.0.${Number(pod.at(-1)) + 1}`;
    return { phase: "Running", hostIP, conditions, containerStatuses: [{ name: "broker", state }] };
  }

  #makeClaim(statefulSet: KubernetesObject, name: string): void {
    const { volumeClaimTemplates = [], selector } = statefulSet["spec"] as {
      selector: { matchLabels: object };
      volumeClaimTemplates?: { metadata: { labels: object }; spec: { resources: { requests: { storage: string } } } }[];
    };
    const [claim] = volumeClaimTemplates;
    if (claim === undefined) return;
    const labels = { ...claim.metadata.labels, ...selector.matchLabels };
    const creationTimestamp = timestamp(this.clock.now());
    const metadata = { name, namespace: statefulSet.metadata.namespace ?? "", labels, creationTimestamp };
    this.kubernetes.put({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec: claim.spec });
  }

  #bindClaim(claim: KubernetesObject): void {
    const isBound = (claim["status"] as { phase?: string } | undefined)?.phase === "Bound";
    if (!this.hasVolumes && claim["status"] === undefined) {
      this.kubernetes.put({ ...claim, status: { phase: "Pending" } });
    }
    if (isBound || !this.hasVolumes) return;
    const { resources } = claim["spec"] as { resources: { requests: { storage: string } } };
    this.kubernetes.put({ ...claim, status: { phase: "Bound", capacity: { ...resources.requests } } });
  }
}
