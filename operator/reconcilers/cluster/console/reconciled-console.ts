import type { ConsoleSettings } from "#contract/console-settings.ts";
import type { ClusterControl } from "../../../ports/cluster-control.ts";
import type { KubernetesObject } from "../../../ports/kubernetes.ts";
import type { ConsoleSpec } from "../../../resources/console.ts";
import { passwordIn } from "../../../specs/admin-user.ts";
import { certificateInSecret } from "../../../specs/certificates.ts";
import { componentAccountOf, isComponentObject } from "../../../specs/component.ts";
import {
  consoleDeploymentOf,
  consolePolicyOf,
  consoleSecretOf,
  consoleServiceOf,
  consoleSettingsIn,
  hasClientSecret,
  hasRegistryKeys,
} from "../../../specs/console.ts";
import { consoleEndpointOf, type DesiredConsole, desiredConsoleOf } from "../../../specs/console-settings.ts";
import { type ClusterResource, isPaused } from "../../../specs/custom-resources.ts";
import { canonical } from "../../../specs/hash.ts";
import { namesOf } from "../../../specs/naming.ts";
import { type Sources, sourcesIn } from "../../../specs/policy-sources.ts";
import type { Caches } from "../../caches.ts";
import { type ConditionState, condition } from "../../conditions.ts";
import type { ReconcilerPorts } from "../../ports.ts";
import { apply } from "../actions/actions.ts";
import type { SecretWriter } from "../certificates/secret-writer.ts";
import { type ComponentObjects, ComponentReader } from "../components/component-reader.ts";
import { ComponentUser } from "../components/component-user.ts";
import { ComponentWriter, deletion, isApplied, type Pass } from "../components/component-writer.ts";
import type { ClusterObserved } from "../observation/cluster-observed.ts";
import { ConsoleCertificate } from "./console-certificate.ts";
import { availabilityOf, type ConsoleStatus, STARTING, withWildcardWarning } from "./console-status.ts";
import { samplerAcls } from "./sampler-user.ts";

const NOT_APPLIED = condition("Unknown", "NotApplied", "The operator does not apply spec.console; see Progressing.");
const NO_CERTIFICATE = condition(
  "False",
  "WaitingForCertificate",
  "The console starts when it has a certificate; see CertificatesValid.",
);
const NOT_ENFORCED = condition("False", "Starting", "A console with oidc starts when every broker enforces ACLs.");

/** Reconciles `spec.console`. Its failures show in `ConsoleReady`, and never hold up the brokers. */
export class ReconciledConsole {
  readonly #ports: ReconcilerPorts;
  readonly #reader: ComponentReader;
  readonly #certificate: ConsoleCertificate;
  readonly #sampler = new ComponentUser("console");
  readonly #writer: ComponentWriter;

  constructor(ports: ReconcilerPorts, caches: Caches, writer: SecretWriter) {
    this.#ports = ports;
    this.#reader = new ComponentReader(ports, caches);
    this.#certificate = new ConsoleCertificate(ports, caches, writer);
    this.#writer = new ComponentWriter(ports, caches, STARTING);
  }

  /**
   * @param served  the Cluster with the listeners that its brokers serve.
   * @returns null if the Cluster has no console, and asks for none.
   */
  async reconcile(
    observed: ClusterObserved,
    served: ClusterResource,
    control: ClusterControl | null,
  ): Promise<ConsoleStatus | null> {
    const { cluster, services, hold, unread, settings } = observed;
    const spec = cluster.spec.console;
    const service = services.find((one) => isComponentObject(one, { cluster, component: "console" }));
    if (observed.status?.condition !== "active") this.#sampler.forget();
    if (control === null || isPaused(cluster)) {
      return spec === undefined && service === undefined ? null : this.#observe(cluster, NOT_APPLIED);
    }
    if (spec !== undefined && (hold.conditionState !== null || unread.size > 0)) {
      const status = await this.#observe(cluster, NOT_APPLIED);
      await this.#restrict(spec, { service, running: status.running }, { observed, control, found: new Map() });
      return status;
    }
    const desired = spec === undefined ? null : desiredConsoleOf(served, spec, settings.domain);
    if (desired === null || "reason" in desired) {
      const pass: Pass = { observed, control, found: new Map() };
      const failure = service === undefined ? null : await this.#writer.run([deletion(service)], pass);
      await this.#sampler.remove(control);
      if (failure !== null) return this.#observe(cluster, failure);
      const ready = desired === null ? null : condition("False", desired.reason, desired.message);
      return ready === null ? null : { ready, running: null, certificate: null };
    }
    const { found, problem } = await this.#objects(cluster);
    const running = runningIn(found);
    const pass: Pass = { observed, control, found };
    if (problem === null) return { ...(await this.#apply(desired, pass)), running };
    await this.#restrict(desired.spec, { service, running }, pass);
    return { ready: problem, running, certificate: null };
  }

  /** While the spec cannot be applied, removes a console that allows more than it, and a sampler without limits. */
  async #restrict(
    spec: ConsoleSpec,
    { service, running }: { service: KubernetesObject | undefined; running: ConsoleStatus["running"] },
    pass: Pass,
  ): Promise<void> {
    if (service !== undefined && running !== null && (allowsMore(running, spec) || lacksAcls(running, pass.observed))) {
      await this.#writer.run([deletion(service)], pass);
    }
    if (!enforcesAcls(pass.observed)) await this.#sampler.remove(pass.control);
  }

  #objects(cluster: ClusterResource): Promise<ComponentObjects> {
    return this.#reader.objects({ cluster, component: "console" }, [namesOf(cluster.metadata.name).console]);
  }

  /** The status of a console that the operator cannot change. */
  async #observe(cluster: ClusterResource, ready: ConditionState): Promise<ConsoleStatus> {
    const { found } = await this.#objects(cluster);
    return { ready, running: runningIn(found), certificate: null };
  }

  async #apply(desired: DesiredConsole, pass: Pass): Promise<Omit<ConsoleStatus, "running">> {
    const { found } = pass;
    const [service, secret = null, oldPolicy] = [found.get("Service"), found.get("Secret"), found.get("NetworkPolicy")];
    const serviceAction = apply(consoleServiceOf(desired));
    if (service === undefined || service.metadata.deletionTimestamp !== undefined) {
      // The other objects need the Service's uid. Its watch triggers the next reconcile.
      return { ready: (await this.#writer.run([serviceAction], pass)) ?? STARTING, certificate: null };
    }
    const endpoint = consoleEndpointOf(desired.cluster);
    const chosen = endpoint && (await this.#certificate.choose(desired, endpoint, certificateInSecret(secret)));
    const certificate = chosen?.state ?? null;
    const hasSampler = desired.settings.login?.hasSampler === true;
    const password = hasSampler ? ((secret && passwordIn(secret)) ?? this.#ports.random.id()) : null;
    const desiredSecret = consoleSecretOf(desired, service, { certificate: chosen?.files ?? null, password });
    const policy = consolePolicyOf(desired, service, keptSourcesOf(desired, found));
    const failure = await this.#writer.run(
      [
        serviceAction,
        ...(policy === null ? [] : [apply(policy)]),
        ...(policy === null && oldPolicy !== undefined ? [deletion(oldPolicy)] : []),
        // The precondition keeps a password that an administrator has just written.
        { kind: "apply", key: "console Secret", object: desiredSecret, ifVersion: secret?.metadata.resourceVersion },
        apply(componentAccountOf({ cluster: desired.cluster, component: "console" }, service)),
      ],
      pass,
    );
    // Otherwise the next reconcile could miss the new Secret, and generate another password.
    if (secret === null) this.#reader.forget();
    if (failure === STARTING) return { ready: failure, certificate };
    const samplerProblem = await this.#ensureSampler(failure === null ? password : null, pass);
    const aclBlocker = lacksAcls(desired.settings, pass.observed) ? NOT_ENFORCED : null;
    const blocker = failure ?? (chosen?.files === null ? NO_CERTIFICATE : aclBlocker);
    const availability = await this.#deploy(desired, service, { ...pass, blocker });
    if (availability.status !== "True") return { ready: availability, certificate };
    const problem = samplerProblem ?? (await this.#secretProblem(desired));
    const everyUser = desired.spec.oidc === undefined ? null : await pass.control.read("user", "*");
    return { ready: problem ?? withWildcardWarning(availability, everyUser?.acls ?? []), certificate };
  }

  /** With a `blocker` the console is stopped: it must not run without its NetworkPolicy, or with earlier settings. */
  async #deploy(
    desired: DesiredConsole,
    service: KubernetesObject,
    pass: Pass & { readonly blocker: ConditionState | null },
  ): Promise<ConditionState> {
    const { blocker, found, observed } = pass;
    const present = found.get("Deployment");
    if (blocker !== null && present === undefined) return blocker;
    const deployment = consoleDeploymentOf(desired, service, {
      image: observed.settings.image,
      hasPlatformUser: observed.settings.brokerUser === "platform",
      replicas: blocker === null ? 1 : 0,
    });
    const failure = await this.#writer.run([apply(deployment)], pass);
    const isCurrent = present !== undefined && isApplied(deployment, present);
    if (!isCurrent && failure === null) this.#reader.forget();
    return blocker ?? failure ?? (isCurrent ? availabilityOf(present) : STARTING);
  }

  /** The user exists only while every running broker enforces its ACLs. */
  async #ensureSampler(password: string | null, { observed, control }: Pass): Promise<ConditionState | null> {
    if (password === null || !enforcesAcls(observed)) {
      await this.#sampler.remove(control);
      return null;
    }
    const { cluster, nowMs } = observed;
    const problem = await this.#sampler.ensure(cluster, { control, password, acls: samplerAcls(), nowMs });
    return problem === null ? null : condition("False", "ObjectRefused", `${problem}.`);
  }

  /** The pod mounts these Secrets itself, and runs without them. */
  async #secretProblem({ spec, settings }: DesiredConsole): Promise<ConditionState | null> {
    const secrets = [
      { name: spec.oidc?.secretName, use: "single sign-on", isComplete: hasClientSecret, keys: "clientSecret" },
      {
        name: spec.schemaRegistry?.secretName,
        use: "schema registry",
        isComplete: hasRegistryKeys,
        keys: "username and password, token, or ca.crt",
      },
    ];
    for (const { name, use, isComplete, keys } of secrets) {
      if (name === undefined) continue;
      const outcome = await this.#reader.get({ kind: "Secret", namespace: settings.cluster.namespace, name });
      const missing = (what: string): ConditionState =>
        condition("False", "SecretMissing", `Secret ${name} of the console's ${use} ${what}.`);
      if (outcome.kind === "notFound") return missing("does not exist; create it");
      if (outcome.kind === "done" && !isComplete(outcome.value)) return missing(`must have ${keys}`);
    }
    return null;
  }
}

const enforcesAcls = ({ hold }: ClusterObserved): boolean =>
  hold.running.groups.every(({ protection }) => protection?.authorization === "Enforce");

/** Everyone whom the issuer knows can log in, so only ACLs restrict single sign-on. */
const lacksAcls = ({ login }: ConsoleSettings, observed: ClusterObserved): boolean =>
  login?.oidc !== undefined && !enforcesAcls(observed);

const allowsMore = ({ login, isReadOnly }: ConsoleSettings, { anonymous, readOnly, oidc }: ConsoleSpec): boolean =>
  (login === null && anonymous === undefined) ||
  (login?.oidc !== undefined && oidc === undefined) ||
  (!isReadOnly && (readOnly === true || anonymous === "ReadOnly"));

function runningIn(found: ComponentObjects["found"]): ConsoleStatus["running"] {
  const deployment = found.get("Deployment");
  return deployment === undefined ? null : consoleSettingsIn(deployment);
}

/** A pod with earlier settings, such as `anonymous`, must not get the sources of its successor. */
function keptSourcesOf({ settings }: DesiredConsole, found: ComponentObjects["found"]): Sources {
  const [policy, deployment, running] = [found.get("NetworkPolicy"), found.get("Deployment"), runningIn(found)];
  if (policy === undefined || deployment === undefined || running === null) return undefined;
  const isReplaced = canonical(running) === canonical(settings) && availabilityOf(deployment).status === "True";
  return isReplaced ? undefined : sourcesIn(policy, running.port);
}
