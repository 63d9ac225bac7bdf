import { type ConditionState, condition } from "../../conditions.ts";
import { timestamp } from "../../../resources/timestamp.ts";
import type { CertificateState } from "../certificates/listener-certificates.ts";

/** Operator and cert-manager renew certificates with a third of their time left: with a fifth, something is wrong. */
const SHARE_LEFT_MIN = 1 / 5;
/** Enough to act, whatever the certificate's lifetime. */
const LEFT_MS_MAX = 21 * 24 * 3_600_000;

const dayOf = (ms: number): string => timestamp(ms).slice(0, 10);

function isExpiringSoon({ usable }: CertificateState, nowMs: number): boolean {
  if (usable === null) return false;
  const { validFromMs, validToMs } = usable;
  return validToMs - nowMs < Math.min(LEFT_MS_MAX, (validToMs - validFromMs) * SHARE_LEFT_MIN);
}

const sentence = (text: string): string => `${text.charAt(0).toUpperCase()}${text.slice(1)}`;

/** `CertificatesValid`: what is wrong with the certificates of a Cluster, the worst first. */
export function certificatesOf(states: readonly CertificateState[], nowMs: number): ConditionState {
  const faulty = states.filter(({ problem }) => problem !== null);
  const first = faulty.find(({ usable }) => usable === null) ?? faulty[0];
  if (first?.problem) {
    const { of, problem, usable } = first;
    const next = usable === null ? "" : ` The earlier certificate stays in use until ${dayOf(usable.validToMs)}.`;
    return condition("False", problem.reason, `${sentence(of)}: ${problem.says}.${next}`);
  }
  const ending = states.find((state) => isExpiringSoon(state, nowMs));
  if (ending?.usable) {
    const { of, usable, source } = ending;
    const next = source === null ? "It should have been renewed by now: check the operator's log" : `Renew ${source}`;
    return condition(
      "False",
      "EndsSoon",
      `${sentence(of)}: the certificate expires on ${dayOf(usable.validToMs)}. ${next}.`,
    );
  }
  const uncovered = states.find((state) => state.uncovered !== null);
  if (uncovered !== undefined) {
    const { of, uncovered: host, source } = uncovered;
    const says = `the certificate of ${source} is not valid for ${host}, which clients connect to`;
    return condition(
      "False",
      "NamesMissing",
      `${sentence(of)}: ${says}. Add the name to the certificate, or set advertisedHost.`,
    );
  }
  const ends = states.flatMap(({ of, usable }) => (usable === null ? [] : [{ of, validToMs: usable.validToMs }]));
  const [next] = ends.sort((a, b) => a.validToMs - b.validToMs);
  if (next === undefined) return condition("True", "NotUsed", "The Cluster uses no certificates.");
  return condition("True", "Valid", `The certificate of ${next.of} expires first, on ${dayOf(next.validToMs)}.`);
}
