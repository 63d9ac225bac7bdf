/* How CPU use and the event loop delay follow the rate. */
import { digits, markdownOf } from "../report/report.ts";
import { describeSubject, medianOf, type Result } from "./result.ts";
import { percent } from "./round.ts";

/** The medians of all undisturbed rounds of one subject and rate. Undefined if only Kafka was measured. */
export function loadTable(result: Result): string | undefined {
  const measured = result.rounds
    .filter(({ eventLoopDelayMs, isDisturbed }) => eventLoopDelayMs !== undefined && !isDisturbed)
    .sort((one, other) => describeSubject(one).localeCompare(describeSubject(other)) || one.rate - other.rate);
  const groups = Map.groupBy(measured, (round) => `${describeSubject(round)} ${round.rate}`);
  const rows = Array.from(groups.values(), (rounds) => {
    const first = rounds[0]!;
    const p99Ms = medianOf(rounds, ({ latency }) => latency?.p99Ms ?? Infinity);
    return [
      describeSubject(first),
      first.purpose === "overload" ? "overload" : digits(first.rate),
      digits(medianOf(rounds, ({ deliveredRate }) => deliveredRate)),
      Number.isFinite(p99Ms) ? `${digits(p99Ms)} ms` : "–",
      percent(medianOf(rounds, ({ cpu }) => cpu.broker)),
      `${digits(medianOf(rounds, ({ eventLoopDelayMs }) => eventLoopDelayMs!))} ms`,
    ];
  });
  const head = ["load", "offered records/s", "delivered", "p99", "brokers' CPU", "mean event loop delay"];
  return rows.length === 0 ? undefined : markdownOf(head, rows);
}
