/* The further figures of a run on limited volumes. */
import { digits, markdownOf } from "../report/report.ts";
import {
  describeSubject,
  latencyRounds,
  medianOf,
  productOf,
  type Result,
  type Round,
  roundsOf,
  variantOf,
} from "./result.ts";

const p99Of = (rounds: readonly Round[]): number => medianOf(rounds, ({ latency }) => latency?.p99Ms ?? Infinity);

function rowOf(result: Result, rounds: readonly Round[]): string[] {
  const subject = rounds[0]!;
  const unsynced = latencyRounds(roundsOf(result, { ...subject, system: productOf(subject.system) }), subject.rate);
  const ratio =
    variantOf(subject.system) === undefined || unsynced.length === 0 ? NaN : p99Of(rounds) / p99Of(unsynced);
  return [
    describeSubject(subject),
    digits(subject.rate),
    Number.isFinite(ratio) ? `${digits(ratio)} ×` : "–",
    digits(medianOf(rounds, ({ disk, deliveredRate }) => disk!.writes / deliveredRate)),
    digits(medianOf(rounds, ({ disk }) => disk!.writes)),
    digits(medianOf(rounds, ({ disk }) => disk!.bytes / 1e6)),
    `${Math.min(...rounds.map(({ disk }) => disk!.wals))}`,
  ];
}

export function diskTable(result: Result): string {
  const measured = result.rounds.filter(({ purpose }) => purpose === "latency").sort((a, b) => a.rate - b.rate);
  const groups = Map.groupBy(measured, (round) => `${describeSubject(round)} ${round.rate}`);
  const disk = ["disk writes per record", "disk writes/s", "MB/s", "brokers with a WAL"];
  const rows = Array.from(groups.values(), (rounds) => rowOf(result, rounds));
  return markdownOf(["for each volume", "records/s", "p99 against unsynced", ...disk], rows);
}
