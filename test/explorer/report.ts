import { lossResultOf } from "#contract/loss-check.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { symptomOf } from "./history.ts";
import { PROPERTIES, Violation } from "./properties.ts";
import type { Counterexample } from "./transitions.ts";
import type { WalksResult } from "./walk.ts";
import type { Broker } from "./world.ts";

const LISTS = [
  "replicas",
  "adding",
  "removing",
  "removed",
  "surplus",
  "isr",
  "elr",
  "lost",
  "incomplete",
  "uncompared",
  "torn",
] as const;

const LEGEND = "A log lists the leader epoch at each offset: (e0) is deleted, e0! is damaged, and _ has no file.";

function describeRow(row: PartitionRow): string {
  return [
    `${row.leader < 0 ? "no leader" : `leader ${row.leader}`} in epoch ${row.leaderEpoch}`,
    ...LISTS.flatMap((name) => (row[name]?.length ? `${name} ${row[name].join()}` : [])),
    ...(row.lossyEpoch === undefined ? [] : [`lossy epoch ${row.lossyEpoch}`]),
    ...(row.lossCheck === undefined ? [] : [`loss ${lossResultOf(row)}`]),
  ].join("; ");
}

function describeBroker({ id, outage, log, highWatermark, checkpoint, pending }: Broker): string {
  const records = log.epochs.map((epoch, at) => {
    if (at < log.logStart) return epoch < 0 ? "_" : `(e${epoch})`;
    return `e${epoch}${at === log.damagedOffset ? "!" : ""}`;
  });
  return [
    `broker ${id}: [${records.join(" ")}]`,
    outage === null ? `high watermark ${highWatermark}` : `down, checkpoint ${checkpoint}`,
    ...(pending?.records ?? []).map(({ epoch, offset }) => `pending e${epoch} at ${offset}`),
  ].join(", ");
}

/** Numbered steps, each with the parts of the state that it has changed. */
export function describe({ error, trace }: Counterexample): string {
  const states = trace.map(({ world }) => [describeRow(world.row), ...world.brokers.map(describeBroker)]);
  const steps = trace.flatMap(({ label }, at) => [
    `${String(at).padStart(3)}. ${label}`,
    ...states[at]!.filter((part, place) => part !== states[at - 1]?.[place]).map((part) => `         ${part}`),
  ]);
  const verdict =
    error instanceof Violation
      ? `violates "${error.property}" (${PROPERTIES[error.property]}): ${error.message}`
      : (error.stack ?? error.message);
  return [LEGEND, ...steps, verdict].join("\n");
}

const LISTED_SEEDS_MAX = 20;

/** For each symptom, the failed seeds and the shrunk walk of the first seed. */
export function describeWalks(failures: WalksResult["failures"]): string[] {
  return [...Map.groupBy(failures, ({ error }) => symptomOf(error)).values()].map((group) => {
    const seeds = group.slice(0, LISTED_SEEDS_MAX).map(({ seed }) => seed);
    return [
      describe(group[0]!.shrink()),
      `walks with this symptom: ${group.length} (seeds ${seeds.join(", ")})`,
      `to repeat: make explore ARGS="walks --seed ${seeds[0]} --walks 1"`,
    ].join("\n");
  });
}
