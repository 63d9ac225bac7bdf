import type { V1Service } from "@kubernetes/client-node";
import { fieldsOf, type KubernetesObject } from "../../../ports/kubernetes.ts";
import { type Listener, listenersOf } from "../../../specs/broker-json.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { namesOf } from "../../../specs/naming.ts";
import { protectionOf } from "../../../specs/protection.ts";
import { isExternal, LISTENER_LABEL, SERVICE_TYPES } from "../../../specs/services.ts";
import { acceptedListenersOf } from "../listeners/served-listeners.ts";
import type { RunningProtection } from "./running-protection.ts";

interface Exposure {
  /** With `security` written out. */
  readonly cluster: ClusterResource;
  readonly configMap: KubernetesObject | null;
  readonly services: readonly KubernetesObject[];
}

export interface ExposureInput extends Exposure {
  /** As it was applied. */
  readonly applied: ClusterResource;
}

const newlyExternal = (input: Exposure): Listener[] =>
  listenersOf(input.cluster).filter((one) => isExternal(one) && !isExposed(one, input));

/** Why the spec would newly expose a listener to anonymous clients without saying so; null if it would not. */
export function exposureProblem(input: ExposureInput): string | null {
  const { applied, cluster, configMap } = input;
  const saysOpen = ({ name }: Listener): boolean =>
    (listenersOf(applied).find((one) => one.name === name)?.security ?? applied.spec.security) === "Open";
  const added = newlyExternal(input);
  const open = added.find((one) => one.authentication === undefined && !saysOpen(one));
  if (open !== undefined) {
    const where = listenersOf(cluster).some((one) => one.authentication !== undefined) ? "on the listener" : "in spec";
    return (
      `The new external listener ${open.name} has no authentication, so anyone who reaches it could read and delete ` +
      `topics. Set security: Secure on the listener, or security: Open ${where} if this is intended`
    );
  }
  // Brokers get a listener only once its Services have addresses, and those would reach the open listener meanwhile.
  const wasOpen = ({ name }: Listener): boolean =>
    acceptedListenersOf(configMap)?.some((one) => one.name === name && one.authentication === undefined) === true;
  const early = added.find((one) => one.authentication !== undefined && wasOpen(one));
  if (early === undefined) return null;
  return (
    `Listener ${early.name} cannot be secured and exposed in one change, because its Services would reach brokers ` +
    "that admit anonymous clients. Revert its type or expose, apply that, and then set it again"
  );
}

/** Omits the Services of newly external listeners that a broker still serves without the required authentication. */
export function withoutEarlyServices(
  services: readonly KubernetesObject[],
  observed: Exposure & { readonly hold: { readonly running: RunningProtection } },
): KubernetesObject[] {
  const running = observed.hold.running.groups.flatMap(({ protection }) => protection?.ports ?? []);
  const { ports } = protectionOf(observed.cluster);
  // A Service selects its port by name.
  const isEarly = ({ name }: Listener): boolean =>
    ports.some((one) => one.name === name && one.authentication) &&
    running.some((one) => one.name === name && !one.authentication);
  const early = new Set<string | undefined>(newlyExternal(observed).flatMap((one) => (isEarly(one) ? one.name : [])));
  return services.filter(({ metadata }) => !early.has(metadata.labels?.[LISTENER_LABEL]));
}

/** Whether the listener is already reachable in the same way. */
function isExposed({ name, type, expose }: Listener, { cluster, configMap, services }: Exposure): boolean {
  const accepted = acceptedListenersOf(configMap);
  if (accepted !== null) {
    return accepted.some((one) => one.name === name && one.type === type && one.expose?.type === expose?.type);
  }
  // A hold would keep the operator from creating a deleted ConfigMap again.
  const service = services.find(({ metadata }) => metadata.name === namesOf(cluster.metadata.name).listener(name));
  return service !== undefined && fieldsOf<V1Service>(service).spec?.type === SERVICE_TYPES[type];
}
