import { parseArgs } from "node:util";
import { isDamageFocus } from "./damage/damage-plan.ts";
import { counterNames, noCounts } from "./oracle/facts.ts";
import { describeLostRecords, lossCauses, noLostRecords } from "./oracle/ledger.ts";
import type { RunForm, Syncing } from "./plan.ts";
import { replaceModule } from "./replace-module.ts";
import type { RunResult } from "./run.ts";
import { knownSeedsOf } from "./seeds.ts";
import { describeThresholds, lowerThresholds, takeThresholdCounts } from "./thresholds/lowering.ts";

/*
 * node test/simulation/main.ts --seed N[,N…] [--seeds M] [--plant NAME] [--trace]
 *   [--with copiers|members|sharers|compaction|damage|tiering|backup|outages|healing|schemas|mirror|wal|degradation]
 * Runs M seeds from each N on; exit code 1 when one of them breaks an invariant. The same seed always runs the same.
 * `--with` skips the seeds that have no such clients; `--with damage` runs every seed in its dense form, and
 * `--with tiering` with an object store, and `--with backup` with backup and restores. `--with outages` takes all
 * brokers down repeatedly, and `--with healing` loses some for good. `--with schemas` adds the schema registry,
 * `--with mirror` a mirrored topic, and `--with wal` a small write-ahead log and power losses.
 * `--with dead-letters` adds a share group with a dead-letter topic.
 * `--with synced` leaves syncing at its default in every seed, and `--with unsynced` turns it off in the brokers.
 * `--with upgrades` rolls brokers back and forth, which ends and starts that default.
 * Repeat the option to combine modes.
 * `--with degradation` has one lasting fault instead of random faults, and cannot be combined.
 * `--with small-thresholds` lowers the sizes at which the product changes its behaviour.
 * `--keep-going` continues after a failure, and lists the failing seeds at the end.
 */

const { values } = parseArgs({
  options: {
    seed: { type: "string", default: "1" },
    seeds: { type: "string", default: "1" },
    plant: { type: "string" },
    with: { type: "string", multiple: true },
    trace: { type: "boolean", default: false },
    quiet: { type: "boolean", default: false },
    json: { type: "boolean", default: false },
    "keep-going": { type: "boolean", default: false },
  },
});

const print = (line: string): void => void process.stdout.write(`${line}\n`);

function describe(result: RunResult): string {
  const { seed, digest, events, virtualMs, counters, lost } = result;
  const counts = counterNames.map((name) => `${name} ${counters[name]}`).join(", ");
  return `seed ${seed} digest ${digest}: ${events} events, ${virtualMs} ms, ${counts}; ${describeLostRecords(lost)}`;
}

function verdict({ seed, violation, bugs, misbehaviours }: RunResult): string | null {
  if (violation !== null) {
    const what = violation.invariant === 0 ? "liveness" : `invariant ${violation.invariant}`;
    return `seed ${seed} breaks ${what} at ${violation.atMs} ms: ${violation.text}`;
  }
  const [bug] = bugs;
  if (bug !== undefined) {
    const error = Error.isError(bug.error) ? (bug.error.stack ?? bug.error.message) : String(bug.error);
    return `seed ${seed}: ${bug.process} threw at ${Math.round(bug.atMs)} ms: ${error}`;
  }
  return misbehaviours.length > 0 ? `seed ${seed}: ${misbehaviours[0]}` : null;
}

/** Most plants need the losses of unsynced records, so a plant has the default only if it needs that. */
function syncingOf(needs: readonly string[], { hasPlant }: { readonly hasPlant: boolean }): Syncing | undefined {
  if (needs.includes("synced") || needs.includes("upgrades")) return "default";
  return hasPlant || needs.includes("unsynced") || needs.includes("synced-input") ? "brokers-off" : undefined;
}

/** A plant runs without the disk faults and late delivery that it does not need, so that they cannot pass for it. */
function formOf(needs: readonly string[], { hasPlant }: { readonly hasPlant: boolean }): RunForm {
  const isBackedUp = needs.includes("backup");
  const isTiered = isBackedUp || needs.includes("tiering");
  const hasOutages = needs.includes("outages");
  const hasHealing = needs.includes("healing");
  const hasSchemas = needs.includes("schemas");
  const hasMirror = needs.includes("mirror");
  const hasWal = needs.includes("wal");
  const hasDeadLetters = needs.includes("dead-letters");
  const hasUpgrades = needs.includes("upgrades");
  const isOrdinary = ![
    hasPlant,
    isTiered,
    hasOutages,
    hasHealing,
    hasSchemas,
    hasMirror,
    hasWal,
    hasDeadLetters,
    hasUpgrades,
  ].includes(true);
  const damageFocus = needs.find(isDamageFocus);
  return {
    damageFocus,
    damage: needs.includes("damage") || damageFocus ? "dense" : isOrdinary ? "some" : "none",
    isTiered,
    isBackedUp,
    hasOutages,
    hasHealing,
    hasSchemas,
    hasMirror,
    hasWal,
    hasDeadLetters,
    hasUpgrades,
    syncing: syncingOf(needs, { hasPlant }),
    hasDegradation: needs.includes("degradation"),
    hasBurst: needs.includes("burst"),
    hasDelayedAcks: needs.includes("delayed-acks"),
    hasStaleCoordinators: needs.includes("stale-coordinators"),
    lateDelivery: needs.includes("late-delivery") ? "all" : hasPlant ? "none" : "some",
  };
}

function rejectUsage(problem: string): void {
  process.stderr.write(`${problem}\n`);
  process.exitCode = 2;
}

function replaceModulesFor(needs: readonly string[]): void {
  const replace = (file: string, name: string): void => replaceModule(file, new URL(name, import.meta.url));
  if (needs.includes("mirror")) replace("broker/replication/producers/producer-limit.ts", "./world/few-producers.ts");
  if (needs.includes("upgrades")) replace("common/contract/abilities.ts", "./world/old-abilities.ts");
}

async function main(): Promise<void> {
  replaceModule("broker/transactions/transaction-state.ts", new URL("./world/worn-ids.ts", import.meta.url));
  const injected = values.plant === undefined ? null : (await import("./plants/hook.ts")).injectBug(values.plant);
  const needs = values.with ?? [injected?.needs ?? []].flat();
  const hasSmallThresholds = needs.includes("small-thresholds");
  if (hasSmallThresholds) lowerThresholds();
  replaceModulesFor(needs);
  const { MODES, TRAITS, traitsOf } = await import("./plan.ts");
  const known: readonly string[] = [...MODES, ...TRAITS];
  const unknown = needs.find((kind) => !known.includes(kind));
  if (unknown !== undefined)
    return rejectUsage(`unknown value "${unknown}" for --with; use one of: ${known.join(", ")}`);
  const exclusive = needs.find((kind) => kind === "degradation" || kind === "burst");
  const isCombined = needs.filter((kind) => kind !== "synced" && kind !== "unsynced").length > 1;
  if (exclusive !== undefined && isCombined) return rejectUsage(`--with ${exclusive} cannot be combined`);
  const form = formOf(needs, { hasPlant: injected !== null });
  const wanted = needs.filter((kind) => MODES.every((mode) => mode !== kind));
  const recorded = new Set(knownSeedsOf(needs).map(({ seed }) => seed));
  const { runSeed } = await import("./run-seed.ts");
  const seeds = values.seed
    .split(",")
    .flatMap((first) => Array.from({ length: Number(values.seeds) }, (_, at) => Number(first) + at));
  const total = noCounts();
  const lost = noLostRecords();
  const failed: number[] = [];
  let count = 0;
  const startMs = performance.now();
  for (const seed of seeds) {
    if (!wanted.every((kind) => traitsOf(seed, form).some((one) => one === kind))) continue;
    const result = await runSeed(seed, {
      trace: values.trace ? print : null,
      ...form,
      syncing: form.syncing ?? (recorded.has(seed) ? "brokers-off" : undefined),
      toleratesBugs: values.plant !== undefined,
    });
    count++;
    for (const name of counterNames) total[name] += result.counters[name];
    for (const cause of lossCauses) lost[cause] += result.lost[cause];
    const thresholds = takeThresholdCounts();
    const bugs = result.bugs.map(({ error }) => String(error));
    if (values.json) print(JSON.stringify({ ...result, bugs, thresholds }));
    else if (!values.quiet) print(describe(result) + (hasSmallThresholds ? `; ${describeThresholds(thresholds)}` : ""));
    const problem = verdict(result);
    if (problem === null) continue;
    failed.push(seed);
    print(problem);
    // With a plant, a run that merely never heals is not yet the proof that is wanted.
    const isFound = (result.violation?.invariant ?? 0) > 0;
    if (!values["keep-going"] && (values.plant === undefined || isFound)) break;
  }
  const seconds = (performance.now() - startMs) / 1000;
  print(
    `${count} seeds in ${seconds.toFixed(1)} s: ${counterNames.map((name) => `${name} ${total[name]}`).join(", ")}`,
  );
  print(describeLostRecords(lost));
  if (values["keep-going"])
    print(`${failed.length} failing seeds${failed.length > 0 ? ":" : ""} ${failed.join(" ")}`.trim());
  if (failed.length > 0 || count === 0) process.exitCode = 1;
}

await main();
