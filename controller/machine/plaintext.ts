import type { AdminRequest } from "#contract/admin-calls.ts";
import type { State } from "./state.ts";

export const INTER_BROKER_PROTOCOL_KEY = "security.inter.broker.protocol";
const KEY = INTER_BROKER_PROTOCOL_KEY;

/** The first broker that does not speak TLS. Fenced brokers count, since they may come back as they were. */
const withoutTls = (state: State): number | undefined =>
  [...state.brokers.values()].find(({ http }) => http.tls !== true)?.id;

/**
 * The request that makes processes refuse plaintext from each other. Null while a broker does not speak TLS, and when
 * the key is set already: an administrator may set PLAINTEXT to let processes of the first release take part.
 */
export function tlsOnlyRequest(state: State): Extract<AdminRequest, { kind: "alterConfigs" }> | null {
  const isSettled = state.staticConfig[KEY] !== undefined || state.brokerConfigs.get("")?.[KEY] !== undefined;
  if (isSettled || state.brokers.size === 0 || withoutTls(state) !== undefined) return null;
  const changes = [{ key: KEY, operation: "set", value: "SSL" }] as const;
  return { kind: "alterConfigs", validateOnly: false, resources: [{ kind: "broker", name: "", changes }] };
}

/** Why these changes are refused: SSL would cut off a broker without TLS. Null if they are not. */
export function plaintextProblem(
  state: State,
  changes: readonly { readonly key: string; readonly value: string | null }[],
): string | null {
  const isAsked = changes.some(({ key, value }) => key === KEY && value?.trim() === "SSL");
  const broker = isAsked ? withoutTls(state) : undefined;
  return broker === undefined ? null : `${KEY} cannot be SSL: broker ${broker} does not use inter-broker TLS`;
}
