import { type Listener, listenersOf } from "../../operator/specs/broker-json.ts";
import { acceptsLogin, passwordMechanismOf } from "../../operator/specs/component-listener.ts";
import { HTTP_ENDPOINT } from "../../operator/specs/listener-endpoints.ts";
import { type PortProtection, protectionOf } from "../../operator/specs/protection.ts";
import { isExternal } from "../../operator/specs/services.ts";
import { type ClientEffect, type Fix, fixOf, manual, type Step } from "./fix.ts";
import type { ResourceFacts } from "./kubernetes-facts.ts";
import { awaited, changeStep, onCluster } from "./kubernetes-steps.ts";

/* "Securing a live cluster" of docs/how-to/security.md, from the step that the Cluster has reached. */

const GUIDE = "docs/how-to/security.md#securing-a-live-cluster";
const NEW_LISTENER = "secure";
const FIRST_PORT = 9093;

const TWO_ROLLS: ClientEffect = {
  kind: "disconnect",
  text:
    "Setting spec.security: Secure alone disconnects all existing clients. With these steps they see two rolling " +
    "restarts, and the last disconnects only those that you have not moved.",
  rollsBrokers: true,
};
const LAST_ROLL: ClientEffect = {
  kind: "disconnect",
  text: "A rolling restart, which disconnects clients without TLS or credentials, and denies those without ACLs.",
  rollsBrokers: true,
};
const CONSOLE_RESTART: ClientEffect = {
  kind: "none",
  text: "No effect on Kafka clients. The console restarts, and its visitors must log in over HTTPS.",
};

const MOVE_CLIENTS =
  "Create a User for each application, and restart it with the User's Secret. Wait until " +
  "tidemark_authorization_denials_total stops rising, and review `tidemark users list` and `tidemark acls list`.";

interface Gaps {
  /** With their indexes in `spec.listeners`. */
  readonly listeners: readonly (PortProtection & { readonly index: number })[];
  readonly hasSecureListener: boolean;
  readonly isHttpOpen: boolean;
  readonly authorization: "Enforce" | "Report" | "None";
}

const isSecure = ({ tls, authentication }: PortProtection): boolean => tls && authentication;

function gapsOf({ cluster }: ResourceFacts): Gaps {
  const { ports, authorization } = protectionOf(cluster);
  const listeners = ports.filter(({ name }) => name !== HTTP_ENDPOINT).map((port, index) => ({ ...port, index }));
  return {
    listeners: listeners.filter((one) => !isSecure(one)),
    hasSecureListener: listeners.some(isSecure),
    isHttpOpen: ports.some((port) => port.name === HTTP_ENDPOINT && !isSecure(port)),
    authorization,
  };
}

const add = (path: string, value: unknown): object => ({ op: "add", path: `/spec/${path}`, value });

/** Fails the whole patch if the list has changed since it was read. */
const expectListener = ({ index, port }: Gaps["listeners"][number]): object => ({
  op: "test",
  path: `/spec/listeners/${index}/port`,
  value: port,
});

const patchStep = (facts: ResourceFacts, text: string, operations: readonly object[]): Step =>
  awaited(facts, changeStep(text, onCluster(facts, "patch", "--type=json", "-p", JSON.stringify(operations))));

/** Whether the listener `secure` would serve the same clients, once they have passwords and trust the Cluster's CA. */
function isOrdinary(listener: Listener): boolean {
  const { networkPolicyPeers, advertisedHost, advertisedPort, tls = {}, authentication = {} } = listener;
  const { oauth, serviceAccounts, certificates } = authentication;
  const custom = [networkPolicyPeers, advertisedHost, advertisedPort, oauth, serviceAccounts, certificates];
  return !isExternal(listener) && Object.keys(tls).length === 0 && custom.every((one) => one === undefined);
}

const servesEveryUser = (listener: Listener): boolean =>
  listener.tls !== undefined &&
  acceptsLogin(listener) &&
  passwordMechanismOf(listener) !== null &&
  !isExternal(listener) &&
  listener.networkPolicyPeers === undefined;

/** The administrator must decide on the addresses, peers and authentication of the old listeners' successors. */
function hasCustomListener({ cluster }: ResourceFacts, { listeners, hasSecureListener }: Gaps): boolean {
  const all = listenersOf(cluster);
  if (listeners.length > 0 && hasSecureListener && !all.some(servesEveryUser)) return true;
  return listeners.some(({ index, name }) => !isOrdinary(all[index]!) || name === NEW_LISTENER);
}

function moveClients({ listeners }: Gaps): string {
  if (!listeners.some(({ authentication }) => authentication)) return MOVE_CLIENTS;
  const first = "Set spec.listener of every User to the secure listener, because its Secret names the old one.";
  return `${first} ${MOVE_CLIENTS} That metric does not show clients that still authenticate on the old listener.`;
}

const mirrorNotes = ({ cluster: { spec } }: ResourceFacts): string[] =>
  spec.mirror === undefined
    ? []
    : ["Until ACLs are enforced, the mirror adds no topic of a source that has an authorizer."];

function firstStep(facts: ResourceFacts, gaps: Gaps): Step {
  const { listeners, hasSecureListener, isHttpOpen, authorization } = gaps;
  const changes = [
    ...(hasSecureListener ? [] : ["a new listener"]),
    ...(listeners.length > 0 ? ["security: Open on the old listeners"] : []),
    ...(isHttpOpen ? ["http.security: Open"] : []),
    ...(authorization === "None" ? ["authorization.mode: Report"] : []),
  ];
  const text = `In one change, set spec.security: Secure, with ${new Intl.ListFormat("en-GB").format(changes)}.`;
  if (hasCustomListener(facts, gaps)) return manual(`${text} Give each old listener a secure counterpart.`);
  const used = new Set(protectionOf(facts.cluster).ports.map(({ port }) => port));
  let port = FIRST_PORT;
  while (used.has(port)) port++;
  return patchStep(facts, text, [
    ...listeners.flatMap((one) => [expectListener(one), add(`listeners/${one.index}/security`, "Open")]),
    ...(hasSecureListener ? [] : [add("listeners/-", { name: NEW_LISTENER, port })]),
    ...(isHttpOpen ? [add("http/security", "Open")] : []),
    ...(authorization === "None" ? [add("authorization", { mode: "Report" })] : []),
    add("security", "Secure"),
  ]);
}

function lastStep(facts: ResourceFacts, gaps: Gaps): Step {
  const { listeners, isHttpOpen, authorization } = gaps;
  const changes = [
    ...listeners.map(({ name }) => `remove listener ${name}`),
    ...(isHttpOpen ? ["set http.security: Secure (its clients must switch to HTTPS)"] : []),
    ...(authorization === "Report" ? ["set authorization.mode: Enforce"] : []),
  ];
  const text = `Only then ${new Intl.ListFormat("en-GB").format(changes)}.`;
  if (hasCustomListener(facts, gaps)) return manual(`${text} Each removed listener needs a secure counterpart first.`);
  const removals = listeners
    .toReversed()
    .flatMap((one) => [expectListener(one), { op: "remove", path: `/spec/listeners/${one.index}` }]);
  return patchStep(facts, text, [
    ...removals,
    ...(isHttpOpen ? [add("http/security", "Secure")] : []),
    ...(authorization === "Report" ? [add("authorization/mode", "Enforce")] : []),
    add("security", "Secure"),
  ]);
}

function consoleSteps({ cluster: { spec } }: ResourceFacts, gaps: Gaps): string[] {
  const { anonymous, plaintext, listener } = spec.console ?? {};
  const fields = [
    ...(anonymous === undefined ? [] : ["anonymous"]),
    ...(plaintext === true ? ["plaintext"] : []),
    ...(gaps.listeners.some(({ name }) => name === listener) ? ["listener"] : []),
  ];
  return fields.length === 0
    ? []
    : [`Remove from spec.console: ${fields.join(", ")}. Visitors then log in over HTTPS.`];
}

export function securityFix(facts: ResourceFacts): Fix {
  const gaps = gapsOf(facts);
  const ofConsole = consoleSteps(facts, gaps);
  if (!gaps.hasSecureListener || gaps.authorization === "None") {
    const last = `Run doctor again for the last step, which ends the exceptions (${GUIDE}).`;
    return fixOf(TWO_ROLLS, firstStep(facts, gaps), moveClients(gaps), ...mirrorNotes(facts), last);
  }
  if (gaps.listeners.length > 0 || gaps.isHttpOpen || gaps.authorization === "Report") {
    return fixOf(LAST_ROLL, moveClients(gaps), ...ofConsole, lastStep(facts, gaps));
  }
  if (ofConsole.length > 0) return fixOf(CONSOLE_RESTART, ...ofConsole);
  return fixOf(LAST_ROLL, "The spec is secure, but not yet in effect. Wait, and follow the condition Progressing.");
}
