import { REASSIGN_AFTER_KEY } from "#contract/healing.ts";
import type { BackupSettings, PointRef, RestoreTarget } from "#contract/backup.ts";
import { isPending } from "#contract/restore.ts";
import type { StoreOperation } from "#ports/testing/memory-object-store.ts";
import { Facts } from "../oracle/facts.ts";
import { MoveGuards } from "../oracle/invariant-29-move-guards.ts";
import { MetadataOracle } from "../oracle/metadata-oracle.ts";
import { SimulatedCluster } from "../world/cluster.ts";
import { SimulatedNetwork } from "../world/network.ts";
import { type Bucket, SimulatedObjectStore } from "../world/object-store.ts";
import type { SeededRandom } from "../../harness/random.ts";
import { Scheduler } from "../world/scheduler.ts";
import { DrivenCluster, RestoreViolation } from "./driven-cluster.ts";

/** The invariant of the source's bucket and of the copy of history. */
export const INDEPENDENT_COPY = 27;

export interface RestoreSetting {
  /** The source's bucket, and the time at which the new cluster starts. */
  readonly bucket: Bucket;
  readonly startMs: number;
  readonly target: RestoreTarget;
  readonly brokerCount: number;
  readonly config: Readonly<Record<string, string>>;
  readonly hasOwnStore: boolean;
  /** Null: the new cluster is not backed up. */
  readonly backup: BackupSettings | null;
  readonly trace: ((text: string) => void) | null;
}

/** A new cluster in a simulated world of its own, which has nothing of the source but its bucket. */
export class RestoredCluster extends DrivenCluster {
  readonly source: SimulatedObjectStore;
  readonly setting: RestoreSetting;
  /** The restore point that the controller has imported. */
  point: PointRef | null = null;
  /** A broker is about to call a store, or the controller has committed a change. */
  onProgress: () => void = () => {};
  readonly #random: SeededRandom;

  constructor(setting: RestoreSetting, random: SeededRandom) {
    const { brokerCount, config, trace } = setting;
    const scheduler = new Scheduler(random.split("scheduler"));
    scheduler.nowUs = setting.startMs * 1000;
    const oracle = new MetadataOracle(new Facts(() => scheduler.nowUs / 1000), () => scheduler.nowUs);
    const network = new SimulatedNetwork(scheduler, random.split("network"));
    const restore = { brokerCount, isSecured: false, allowOpen: false };
    const backup = { name: "restored", settings: setting.backup, restore };
    const machineOf = Array.from({ length: brokerCount }, (_, id) => id);
    const plan = { brokerCount, machineOf, config, clusterId: random.id(), backup };
    super(new SimulatedCluster({ scheduler, network, oracle, random: random.split("cluster") }, plan), random);
    this.setting = setting;
    this.#random = random;
    oracle.onChange = (change) => {
      if (change.kind === "restore" && change.row !== null && !isPending(change.row)) this.point = change.row.point;
      this.onProgress();
    };
    if (REASSIGN_AFTER_KEY in config) {
      const guards = new MoveGuards(this.cluster, (text) => {
        this.violation ??= new RestoreViolation(29, text);
      });
      this.cluster.onCommitted = (changes) => guards.onCommitted(changes);
    }
    if (trace !== null) this.cluster.trace = (text) => trace(`[restore ${this.nowMs.toFixed(3)}] ${text}`);
    this.source = this.#newStore("source", setting.bucket);
    this.cluster.restore = { store: this.source, target: setting.target };
    if (setting.hasOwnStore) this.cluster.objectStore = this.#newStore("own", new Map());
  }

  #newStore(name: "source" | "own", objects: Bucket): SimulatedObjectStore {
    const { scheduler, clusterId } = this.cluster;
    const sending = (broker: number, operation: StoreOperation, keys: string): number => {
      const isWrite = operation === "put" || operation === "delete";
      const isAllowed = (key: string): boolean =>
        name === "source" ? key.includes(`/pins/restore-${clusterId}/`) : key.startsWith(`${clusterId}/`);
      if (isWrite && !keys.split(" ").every(isAllowed)) {
        const text = `broker ${broker} sends a ${operation} of ${keys} to the ${name} store`;
        this.violation ??= new RestoreViolation(INDEPENDENT_COPY, text);
      }
      this.onProgress();
      return 0;
    };
    const listener = { sending, stored() {}, deleted() {}, failed() {} };
    const what = { brokerCount: this.setting.brokerCount, listener, objects, location: `s3://${name}-${clusterId}` };
    const store = new SimulatedObjectStore(scheduler, this.#random.split(name), what);
    const { trace } = this.cluster;
    store.trace = trace && ((text) => trace(`${name} ${text}`));
    return store;
  }

  start(): void {
    this.cluster.startController(0);
    for (const slot of this.cluster.brokers) this.cluster.startBroker(slot);
  }
}
