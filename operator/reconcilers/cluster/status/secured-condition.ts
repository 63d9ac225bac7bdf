import { isEnforced, PROTECTIONS, type Protection, portText, restrictsEveryClient } from "../../../specs/protection.ts";
import { type ConditionState, condition } from "../../conditions.ts";
import type { RunningProtection } from "../security/running-protection.ts";

const isSecure = (protection: Protection): boolean => PROTECTIONS.every((name) => isEnforced(protection, name));

/**
 * `Secured`: what the least protected broker requires of clients.
 * @param desired  what the spec asks for. It never makes the condition True.
 * @param options.isHeld  the operator does not apply the spec.
 */
export function securedOf(
  { groups, template }: RunningProtection,
  desired: Protection,
  { isHeld = false } = {},
): ConditionState {
  const weak = groups.filter(({ protection }) => protection !== null && !isSecure(protection));
  if (weak.length > 0) {
    const brokers = weak.flatMap((group) => group.brokers).sort((a, b) => a - b);
    const scope = weak.length === groups.length ? "" : ` This applies to broker ${brokers.join(", ")}.`;
    const advice = isSecure(desired) ? " The secure spec is not yet in effect on every broker; see Progressing." : "";
    const { reason, message } = gapsOf(weak.flatMap(({ protection }) => protection ?? []));
    return condition("False", reason, `${message}${scope}${advice}`);
  }
  const next = template ?? (groups.length === 0 && !isHeld ? desired : null);
  if (next !== null && !isSecure(next)) {
    const { reason, message } = gapsOf([next]);
    return condition("False", reason, `${message} This applies to each broker when it starts.`);
  }
  const unknown = groups.find(({ protection }) => protection === null);
  if (unknown !== undefined) {
    const says = `The configuration of broker ${unknown.brokers.join(", ")} is not in the Cluster's ConfigMap.`;
    return condition("Unknown", "ConfigurationUnknown", says);
  }
  if (groups.length === 0) return condition("Unknown", "NoBrokers", "The operator sees no broker pod.");
  return condition("True", "Secure", "Every broker requires TLS and authentication, and enforces ACLs.");
}

function gapsOf(protections: readonly Protection[]): { reason: string; message: string } {
  const lacking = (name: "tls" | "authentication"): string => {
    const ports = protections.flatMap((one) => one.ports.filter((port) => !port[name]));
    return [...new Set(ports.map((port) => portText(port.name)))].join(", ");
  };
  const [plaintext, anonymous] = [lacking("tls"), lacking("authentication")];
  const modes = new Set(protections.map(({ authorization }) => authorization));
  const isLimited = protections.every(restrictsEveryClient);
  const ofAnonymous = isLimited
    ? `Without authentication: ${anonymous}. ACLs are enforced there: clients are denied everything that no ACL ` +
      "allows User:ANONYMOUS."
    : `Open without authentication: ${anonymous}.`;
  const parts = [
    ...(plaintext === "" ? [] : [`Plaintext: ${plaintext}.`]),
    ...(anonymous === "" ? [] : [ofAnonymous]),
    ...(modes.has("None") && anonymous === "" ? ["Authorization is off: every user has full access."] : []),
    ...(modes.has("Report") ? ["ACLs are not enforced: authorization.mode is Report."] : []),
  ];
  const reason = anonymous !== "" ? "Open" : plaintext !== "" ? "Plaintext" : "NoAuthorization";
  return { reason, message: parts.join(" ") };
}
