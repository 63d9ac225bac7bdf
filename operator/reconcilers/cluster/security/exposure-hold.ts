import type { V1Service } from "@kubernetes/client-node";
import { fieldsOf, type KubernetesObject } from "../../../ports/kubernetes.ts";
import { type Listener, listenersOf } from "../../../specs/broker-json.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { namesOf } from "../../../specs/naming.ts";
import { protectionOf } from "../../../specs/protection.ts";
import { isExternal, SERVICE_TYPES } from "../../../specs/services.ts";
import { acceptedListenersOf } from "../listeners/served-listeners.ts";
import { type RunningProtection, unsecuredPortsOf } from "./running-protection.ts";

export interface ExposureInput {
  /** As it was applied. */
  readonly applied: ClusterResource;
  /** With `security` written out. */
  readonly cluster: ClusterResource;
  readonly configMap: KubernetesObject | null;
  readonly services: readonly KubernetesObject[];
}

/** Why the spec would newly expose a listener to anonymous clients without saying so; null if it would not. */
export function exposureProblem(input: ExposureInput, running: RunningProtection): string | null {
  const { applied, cluster } = input;
  const saysOpen = ({ name }: Listener): boolean =>
    (listenersOf(applied).find((one) => one.name === name)?.security ?? applied.spec.security) === "Open";
  const added = listenersOf(cluster).filter((one) => isExternal(one) && !isExposed(one, input));
  const open = added.find((one) => one.authentication === undefined && !saysOpen(one));
  if (open !== undefined) {
    return (
      `The new external listener ${open.name} has no authentication, so anyone who reaches it could read and delete ` +
      "topics. Set security: Secure on the listener, or security: Open if this is intended"
    );
  }
  // A Service selects its port by the listener's name, and would reach brokers that have not restarted yet.
  const unsecured = unsecuredPortsOf(running, protectionOf(cluster));
  const early = added.find(({ name }) => unsecured.some((port) => port.name === name));
  if (early === undefined) return null;
  return (
    `Listener ${early.name} would become external while brokers still serve it without authentication. Secure it ` +
    "first, and expose it after the roll; or add a listener with another name"
  );
}

/** Whether the listener is already reachable in the same way. */
function isExposed({ name, type, expose }: Listener, { cluster, configMap, services }: ExposureInput): boolean {
  const accepted = acceptedListenersOf(configMap);
  if (accepted !== null) {
    return accepted.some((one) => one.name === name && one.type === type && one.expose?.type === expose?.type);
  }
  // A hold would keep the operator from creating a deleted ConfigMap again.
  const service = services.find(({ metadata }) => metadata.name === namesOf(cluster.metadata.name).listener(name));
  return service !== undefined && fieldsOf<V1Service>(service).spec?.type === SERVICE_TYPES[type];
}
