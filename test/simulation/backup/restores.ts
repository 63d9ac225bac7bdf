import { MIRRORED_TOPIC } from "../mirror/mirror-plan.ts";
import {
  checkNewProducers,
  checkRestoredOutcomes,
  type MirrorHistory,
  promoteRestored,
} from "../mirror/restored-mirror.ts";
import type { Counters } from "../oracle/facts.ts";
import { type ExpectedLog } from "../oracle/invariant-23-restored-records.ts";
import {
  RESTORED_TRANSACTIONS,
  type RestoredLog,
  RestoredTransactions,
} from "../oracle/invariant-24-restored-transactions.ts";
import type { SchemaIds } from "../oracle/invariant-34-schema-ids.ts";
import { type Ancestor, checkSchemas, lastRecordMsOf } from "../schemas/restored-schemas.ts";
import type { Bucket } from "../world/object-store.ts";
import { SKEW_MS_MAX } from "../world/process.ts";
import type { SeededRandom } from "../../harness/random.ts";
import type { Scheduler } from "../world/scheduler.ts";
import { appendRecords, untilBackedUp } from "./continued-cluster.ts";
import { expectationOf, type SourceHistory } from "./expectation.ts";
import type { RestoreChoice } from "./restore-choice.ts";
import { RestoreFaults } from "./restore-faults.ts";
import { checkOffsets, checkProducerId, checkProducerState } from "./restored-clients.ts";
import { INDEPENDENT_COPY, RestoredCluster, type RestoreSetting } from "./restored-cluster.ts";
import { RestoreViolation } from "./driven-cluster.ts";
import { RESTORED_RECORDS, readAndCompare } from "./restored-reads.ts";

/** No clock of the new cluster is behind any clock of the source. */
const DOWNTIME_MS = 2 * SKEW_MS_MAX + 200;
const FOLLOWER_READS = "org.apache.kafka.common.replica.RackAwareReplicaSelector";
/** Of the restores with a schema registry: their point is restored a second time. */
const REPEATED_SHARE = 0.3;
const OWN_BACKUP = { windowMs: 60_000, intervalMs: 300 };

export interface RestoreWorld {
  readonly source: SourceHistory;
  readonly config: Readonly<Record<string, string>>;
  /** Undefined: the schema registry is off. */
  readonly schemaIds?: SchemaIds | undefined;
  /** Null: no topic is mirrored. */
  readonly mirror?: MirrorHistory | null;
  readonly trace: ((text: string) => void) | null;
}

/** Restores points of a finished run into new clusters, and checks them through the Kafka protocol. */
export class Restores {
  /** Of the cluster that runs now. */
  scheduler: Scheduler | null = null;
  readonly #world: RestoreWorld;
  readonly #counters: Counters;

  constructor(world: RestoreWorld) {
    this.#world = world;
    this.#counters = world.source.oracle.facts.counters;
  }

  /** Throws RestoreViolation. */
  restore({ disasterMs, target, stored }: RestoreChoice, bucket: Bucket, random: SeededRandom): void {
    const { source, schemaIds, mirror } = this.#world;
    const counters = this.#counters;
    const expectation = expectationOf(source, stored, bucket);
    // New ids follow from the time, so a clock of the source that had jumped ahead prolongs the downtime.
    const jumpMs = schemaIds === undefined ? 0 : source.oracle.facts.clocks.aheadMs(disasterMs) - SKEW_MS_MAX;
    const from = { bucket: new Map(bucket), startMs: disasterMs + DOWNTIME_MS + jumpMs, target };
    const { restored, faults } = this.#start(from, random);
    if (mirror && promoteRestored(restored, mirror, expectation)) counters.restoredMirrors++;
    const logs = readAndCompare(restored, expectation.logs, "leaders");
    const mirrored = logs.filter(({ expected }) => expected.topic === MIRRORED_TOPIC);
    if (mirror) checkRestoredOutcomes(mirror, mirrored);
    if (restored.point?.pointId !== stored.point.id) {
      throw new RestoreViolation(RESTORED_RECORDS, `the restore point ${restored.point?.pointId} was restored instead`);
    }
    const transactions = new RestoredTransactions(expectation, logs);
    const problem = expectation.isConsistent ? transactions.problem(expectation.coveredMs) : null;
    if (problem !== null) throw new RestoreViolation(RESTORED_TRANSACTIONS, problem);
    counters.restoredOffsets += checkOffsets({ restored, source, expectation }, transactions);
    const producerId = checkProducerId(restored, source.logs.producerIdMax);
    const ancestor = schemaIds && {
      ids: schemaIds,
      restoredBeforeMs: lastRecordMsOf(source, stored),
      untilMs: disasterMs,
    };
    const ids = ancestor && this.#checkSchemas(restored, [ancestor], random);
    this.#finish({ restored, faults }, expectation.logs, random);
    if (mirror) checkNewProducers(restored, mirror, mirrored);
    counters.restores++;
    counters.restoredRecords += logs.reduce((sum, { read }) => sum + read.records.size, 0);
    if (expectation.isConsistent) counters.restoredTransactions += transactions.count;
    if (stored.point.outdated.length > 0) counters.partialRestores++;
    if (stored.pin !== null) counters.pinnedRestores++;
    const had = { logs, producerId, ids };
    if (restored.setting.backup !== null) this.#restoreAgain(restored, had, random.split("again"));
    const repeating = random.split("repeated");
    if (ancestor === undefined || ids === undefined || !repeating.chance(REPEATED_SHARE)) return;
    // The first restored cluster is lost in turn, with the ids that it has issued.
    const second = this.#start({ bucket, startMs: restored.nowMs + DOWNTIME_MS, target }, repeating).restored;
    this.#checkSchemas(second, [ancestor, { ids, restoredBeforeMs: 0, untilMs: Infinity }], repeating);
    counters.repeatedRestores++;
  }

  #checkSchemas(restored: RestoredCluster, ancestors: readonly Ancestor[], random: SeededRandom): SchemaIds {
    const ids = checkSchemas(restored, ancestors, random.split("schemas"));
    this.#counters.restoredSchemas += ids.required.length;
    return ids;
  }

  /** A restored cluster takes new records, and its own backup has those and all that it was restored with. */
  #restoreAgain(
    first: RestoredCluster,
    had: { logs: readonly RestoredLog[]; producerId: number; ids: SchemaIds | undefined },
    random: SeededRandom,
  ): void {
    const logs = appendRecords(first, had.logs);
    const bucket = untilBackedUp(first, logs);
    const { restored, faults } = this.#start({ bucket, startMs: first.nowMs + DOWNTIME_MS, target: {} }, random);
    readAndCompare(restored, logs, "leaders");
    checkProducerId(restored, had.producerId);
    if (had.ids)
      this.#checkSchemas(restored, [{ ids: had.ids, restoredBeforeMs: Infinity, untilMs: Infinity }], random);
    this.#finish({ restored, faults }, logs, random);
    this.#counters.chainedRestores++;
  }

  /** Returns when the controller has imported the restore point. */
  #start(from: Pick<RestoreSetting, "bucket" | "startMs" | "target">, random: SeededRandom) {
    const { trace } = this.#world;
    const config: Record<string, string> = { ...this.#world.config, "replica.selector.class": FOLLOWER_READS };
    const brokerCount = random.pick([1, 1, 2, 3, 3, 4]);
    // As the operator does. The registry creates its topic with this factor if the restore point lacks the topic.
    if (this.#world.schemaIds) config["offsets.topic.replication.factor"] = String(Math.min(3, brokerCount));
    const hasOwnStore = random.chance(0.5);
    const backup = hasOwnStore && random.chance(0.3) ? OWN_BACKUP : null;
    trace?.(`restoring ${JSON.stringify({ target: from.target, brokerCount, hasOwnStore, backup })}`);
    const restored = new RestoredCluster(
      { ...from, brokerCount, config, hasOwnStore, backup, trace },
      random.split("world"),
    );
    this.scheduler = restored.cluster.scheduler;
    const faults = new RestoreFaults(restored, random.split("faults"));
    restored.start();
    restored.until(() => (restored.point === null ? "the restore point is not imported" : null));
    return { restored, faults };
  }

  /** Once the history is copied, every replica has all records without the source, also after a restart. */
  #finish(
    { restored, faults }: { restored: RestoredCluster; faults: RestoreFaults },
    logs: readonly ExpectedLog[],
    random: SeededRandom,
  ): void {
    const { cluster, source } = restored;
    restored.until(() => (cluster.store.state.restore?.phase === "done" ? null : "the restore is not done"));
    // The marker of a removed pin keeps no object.
    const pins = source.objects.keys().filter((key) => !key.includes(".unpinned-"));
    const pin = pins.find((key) => key.includes(`/pins/restore-${cluster.clusterId}/`));
    if (pin !== undefined && faults.count === 0) throw new RestoreViolation(INDEPENDENT_COPY, `the pin ${pin} is left`);
    source.objects.clear();
    faults.end();
    this.#counters.restoreFaults += faults.count;
    if (random.chance(0.3)) {
      for (const slot of cluster.brokers) cluster.crashBroker(slot);
      for (const slot of cluster.brokers) cluster.startBroker(slot);
    }
    restored.untilInSync();
    readAndCompare(restored, logs, "replicas");
    // A promotion forgets the producers.
    const local = logs.filter(({ topic }) => topic !== MIRRORED_TOPIC);
    if (local.length > 0) checkProducerState(restored, random.pick(local));
  }
}
