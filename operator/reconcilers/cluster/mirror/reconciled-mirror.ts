import { combinedLag, type MirrorLagSummary } from "#contract/mirror-lag.ts";
import { orAll } from "#contract/name-patterns.ts";
import type { ClusterControl } from "../../../ports/cluster-control.ts";
import { dataOf, type KubernetesObject, objectNameOf } from "../../../ports/kubernetes.ts";
import { type MirrorSpec, SHARDS_MAX } from "../../../resources/mirror.ts";
import { passwordIn } from "../../../specs/admin-user.ts";
import { componentSelectorOf, isComponentObject } from "../../../specs/component.ts";
import { passwordMechanismOf } from "../../../specs/component-listener.ts";
import { hasRegistryKeys } from "../../../specs/console.ts";
import { namespaceOf } from "../../../specs/context.ts";
import { type ClusterResource, isPaused } from "../../../specs/custom-resources.ts";
import { hashOf } from "../../../specs/hash.ts";
import {
  type DesiredMirror,
  mirrorAccountOf,
  mirrorDeploymentOf,
  mirrorHashOf,
  mirrorPolicyOf,
  mirrorSecretOf,
  mirrorServiceOf,
  PROPERTIES_KEY,
  shardNameOf,
} from "../../../specs/mirror.ts";
import { mirrorAclsOf, mirrorListenerOf } from "../../../specs/mirror-settings.ts";
import { CONFIG_HASH_ANNOTATION, namesOf } from "../../../specs/naming.ts";
import { protectionOf, restrictsEveryClient } from "../../../specs/protection.ts";
import { textIn } from "../../../specs/user-secret.ts";
import type { Caches } from "../../caches.ts";
import { type ConditionState, condition, conditionOf, NOT_DECIDING } from "../../conditions.ts";
import type { ReconcilerPorts } from "../../ports.ts";
import { apply } from "../actions/actions.ts";
import { ComponentReader, problemOf } from "../components/component-reader.ts";
import { ComponentUser } from "../components/component-user.ts";
import { ComponentWriter, deletion, isApplied, type Pass } from "../components/component-writer.ts";
import type { ClusterObserved } from "../observation/cluster-observed.ts";
import { type RunningBrokers, runningProtectionOf } from "../security/running-protection.ts";
import { notRunning, type Processes, processesOf, STARTING } from "./mirror-pods.ts";
import { mirroringOf } from "./mirror-status.ts";

/** Every write of the status triggers a reconcile, which would find another lag. Shorter than the polling interval. */
const SAMPLE_MS = 9000;

const NOT_APPLIED = condition("Unknown", "NotApplied", "The operator does not apply spec.mirror; see Progressing.");
const NO_LISTENER = condition(
  "False",
  "AuthenticationRequired",
  "No listener accepts a password without a client certificate, so the mirror cannot connect to this Cluster. " +
    "Add a listener with authentication: {}.",
);

/** Reconciles `spec.mirror`. Its failures show in `Mirroring`, and never delay the brokers. */
export class ReconciledMirror {
  readonly #ports: ReconcilerPorts;
  readonly #caches: Caches;
  readonly #reader: ComponentReader;
  readonly #writer: ComponentWriter;
  readonly #user = new ComponentUser("mirror");
  #sample: { readonly of: string; readonly atMs: number; readonly lag: MirrorLagSummary } | null = null;

  constructor(ports: ReconcilerPorts, caches: Caches) {
    this.#ports = ports;
    this.#caches = caches;
    this.#reader = new ComponentReader(ports, caches);
    this.#writer = new ComponentWriter(ports, caches, STARTING);
  }

  /**
   * @param served  the Cluster with the listeners that its brokers serve.
   * @returns `Mirroring`; null if the Cluster has no mirror and no mirrored topics.
   */
  async reconcile(
    observed: ClusterObserved,
    served: ClusterResource,
    control: ClusterControl | null,
  ): Promise<ConditionState | null> {
    const { cluster, status } = observed;
    const spec = cluster.spec.mirror;
    if (status?.condition !== "active") this.#user.forget();
    const processes = await this.#reconcileObjects(observed, served, control);
    const lags = (status?.brokers ?? []).flatMap(({ mirrorLag }) => mirrorLag ?? []);
    if (processes === null && lags.length === 0 && conditionOf(cluster, "Mirroring") === undefined) return null;
    const selection = spec === undefined ? null : { topics: orAll(spec.topics), promote: spec.promote ?? [] };
    const topics = (await control?.read("mirror", selection)) ?? null;
    if (topics === null) return processes?.problem ?? NOT_DECIDING;
    const [of, atMs] = [hashOf(topics), this.#ports.clock.monotonic()];
    if (this.#sample?.of !== of || atMs - this.#sample.atMs >= SAMPLE_MS) {
      this.#sample = { of, atMs, lag: combinedLag(lags) };
    }
    return mirroringOf({ cluster: served, topics, lag: this.#sample.lag, processes });
  }

  /** @returns null if the Cluster has no mirror, and asks for none. */
  async #reconcileObjects(
    observed: ClusterObserved,
    served: ClusterResource,
    control: ClusterControl | null,
  ): Promise<Processes | null> {
    const { cluster, services, hold, unread } = observed;
    const spec = cluster.spec.mirror;
    const service = services.find((one) => isComponentObject(one, { cluster, component: "mirror" }));
    if (control === null || isPaused(cluster)) return (spec ?? service) === undefined ? null : notRunning(NOT_APPLIED);
    if (spec !== undefined && (hold.conditionState !== null || unread.size > 0)) return notRunning(NOT_APPLIED);
    const listener = mirrorListenerOf(served);
    if (spec === undefined || listener === null) {
      const pass: Pass = { observed, control, found: new Map() };
      const failure = service === undefined ? null : await this.#writer.run([deletion(service)], pass);
      await this.#user.remove(control);
      const problem = failure ?? (spec === undefined ? null : NO_LISTENER);
      return problem && notRunning(problem);
    }
    const names = await this.#deploymentNames(cluster, spec);
    const { found, problem } = await this.#reader.objects({ cluster, component: "mirror" }, names);
    if (problem !== null) return notRunning(problem);
    const secrets = await this.#namedSecrets(cluster, spec);
    if ("reason" in secrets) return notRunning(secrets);
    const own = found.get("Secret");
    const password = passwordMechanismOf(listener) && ((own && passwordIn(own)) ?? this.#ports.random.id());
    const trust = this.#caches.get("ConfigMap", {
      ...objectNameOf(cluster),
      name: namesOf(cluster.metadata.name).trust,
    });
    const desired = {
      cluster: served,
      spec,
      listener,
      password,
      authorities: dataOf(trust)["ca.crt"] ?? null,
      enforcesAcls: enforcesAcls(served, observed),
      ...secrets,
    };
    const failure = await this.#apply(desired, names, { observed, control, found });
    return failure === null ? this.#processes(desired, found, observed.nowMs) : notRunning(failure);
  }

  /** Also those of removed shards, which are scaled to 0. */
  async #deploymentNames(cluster: ClusterResource, { shards = 1 }: MirrorSpec): Promise<string[]> {
    const names: string[] = [];
    for (let shard = 0; shard < SHARDS_MAX; shard++) {
      const name = shardNameOf(cluster, shard);
      const outcome = await this.#reader.get({ kind: "Deployment", namespace: namespaceOf(cluster), name });
      const exists = outcome.kind === "done" && isComponentObject(outcome.value, { cluster, component: "mirror" });
      if (shard >= shards && !exists) break;
      names.push(name);
    }
    return names;
  }

  async #namedSecrets(
    cluster: ClusterResource,
    { source, schemaRegistry }: MirrorSpec,
  ): Promise<Pick<DesiredMirror, "sourceSecret" | "registrySecret"> | ConditionState> {
    const wanted = [
      { name: source.secretName, keys: `the key ${PROPERTIES_KEY}`, isComplete: hasProperties },
      {
        name: schemaRegistry?.secretName,
        keys: "username and password, token, or ca.crt",
        isComplete: hasRegistryKeys,
      },
    ];
    const secrets: (KubernetesObject | null)[] = [];
    for (const { name, keys, isComplete } of wanted) {
      const outcome = name ? await this.#reader.get({ kind: "Secret", namespace: namespaceOf(cluster), name }) : null;
      if (outcome === null || (outcome.kind === "done" && isComplete(outcome.value))) {
        secrets.push(outcome?.value ?? null);
        continue;
      }
      const missing = (what: string): ConditionState =>
        condition("False", "SecretMissing", `Secret ${name} of spec.mirror ${what} ${keys}.`);
      if (outcome.kind === "done") return missing("must have");
      return problemOf(`Secret ${name}`, outcome) ?? missing("does not exist; create it with");
    }
    return { sourceSecret: secrets[0] ?? null, registrySecret: secrets[1] ?? null };
  }

  /** @returns null once every Deployment is applied. */
  async #apply(desired: DesiredMirror, names: readonly string[], pass: Pass): Promise<ConditionState | null> {
    const { cluster, spec, password } = desired;
    const { found, observed, control } = pass;
    const [service, secret, policy] = [found.get("Service"), found.get("Secret"), found.get("NetworkPolicy")];
    const serviceAction = apply(mirrorServiceOf(cluster));
    if (service === undefined || service.metadata.deletionTimestamp !== undefined) {
      // The other objects need the Service's uid. Its watch triggers the next reconcile.
      return (await this.#writer.run([serviceAction], pass)) ?? STARTING;
    }
    const hasPolicy = cluster.spec.networkPolicy?.enabled !== false;
    const failure = await this.#writer.run(
      [
        serviceAction,
        ...(hasPolicy ? [apply(mirrorPolicyOf(cluster, service))] : []),
        ...(!hasPolicy && policy !== undefined ? [deletion(policy)] : []),
        // The precondition keeps a password that an administrator has just written.
        {
          kind: "apply",
          key: "mirror Secret",
          object: mirrorSecretOf(desired, service),
          ifVersion: secret?.metadata.resourceVersion,
        },
        apply(mirrorAccountOf(desired, service)),
      ],
      pass,
    );
    // Otherwise the next reconcile could miss the new Secret, and generate another password.
    if (secret === undefined) this.#reader.forget();
    if (failure !== null) return failure;
    if (password === null) await this.#user.remove(control);
    const request = password && { control, password, acls: mirrorAclsOf(spec), nowMs: observed.nowMs };
    const rejection = request ? await this.#user.ensure(cluster, request) : null;
    if (rejection !== null) return condition("False", "ObjectRefused", `${rejection}.`);
    // A process that starts before the brokers would exit, and then wait for the kubelet's back-off.
    const isServing = observed.status?.condition === "active" && observed.pods.some(({ isReady }) => isReady);
    if (!isServing && !found.has(shardNameOf(cluster, 0))) return STARTING;
    const { image, brokerUser } = observed.settings;
    const options = { image, hasPlatformUser: brokerUser === "platform" };
    const deployments = names.map((_, shard) => mirrorDeploymentOf(desired, service, { ...options, shard }));
    const isCurrent = deployments.every((one) => isApplied(one, found.get(one.metadata.name)));
    if (!isCurrent) this.#reader.forget();
    return this.#writer.run(deployments.map(apply), pass);
  }

  async #processes(desired: DesiredMirror, found: Pass["found"], nowMs: number): Promise<Processes> {
    const { namespace, name } = objectNameOf(desired.cluster);
    const outcome = await this.#ports.kubernetes.list("Pod", {
      namespace,
      labels: componentSelectorOf("mirror", name),
    });
    if (outcome.kind !== "done") return notRunning(problemOf("The mirror's pods", outcome) ?? STARTING);
    const hash = mirrorHashOf(desired);
    const pods = outcome.value.filter(
      ({ metadata }) =>
        metadata.deletionTimestamp === undefined && metadata.annotations?.[CONFIG_HASH_ANNOTATION] === hash,
    );
    const deployments = [...found.values()].filter(({ kind }) => kind === "Deployment");
    return processesOf(desired.cluster, { deployments, pods }, nowMs);
  }
}

function enforcesAcls(served: ClusterResource, brokers: RunningBrokers): boolean {
  const { groups, template } = runningProtectionOf(brokers);
  // The StatefulSet is absent while it is recreated for larger volumes, which must not restart the mirror.
  const next = brokers.statefulSet === null ? [] : [template];
  const all = [protectionOf(served), ...next, ...groups.map(({ protection }) => protection)];
  return all.every((one) => one !== null && restrictsEveryClient(one));
}

const hasProperties = (secret: KubernetesObject): boolean => textIn(secret, PROPERTIES_KEY) !== null;
