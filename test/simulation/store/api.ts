import {
  isSameSpec,
  type ShardObject,
  type ShardObjects,
  type ShardReply,
} from "../../../operator/adapters/kubernetes/shard-objects.ts";
import { FakeApi } from "../../../operator/adapters/kubernetes/testing/fake-shard-objects.ts";
import type { SimulatedProcess } from "../world/process.ts";
import type { SeededRandom } from "../../harness/random.ts";
import type { Scheduler } from "../world/scheduler.ts";

/** How likely each fault is, for one request. */
export interface ApiFaults {
  /** No answer comes. A write arrives at once, late, or never. */
  readonly silence: number;
  readonly refusal: number;
  /** A tool labels the object just before. */
  readonly label: number;
  /** The process dies while its write is on the way. */
  readonly death: number;
  /** The process stands still from then on, for long enough to be replaced. */
  readonly pause: number;
}

export const NO_FAULTS: ApiFaults = { silence: 0, refusal: 0, label: 0, death: 0, pause: 0 };

const SILENCE = { kind: "unknown", reason: "no answer" } as const;

/** An API server with the MetadataShards of one cluster, behind a network that loses and delays. */
export class SimulatedApi {
  readonly content = new FakeApi();
  faults = NO_FAULTS;
  /** Right after a write has changed an object. */
  onWritten: (object: ShardObject, how: { isLate: boolean }) => void = () => {};
  /** Writes that arrive soon after the next write of the root. */
  readonly #held: ShardObject[] = [];
  readonly #scheduler: Scheduler;
  readonly #random: SeededRandom;

  constructor(scheduler: Scheduler, random: SeededRandom) {
    this.#scheduler = scheduler;
    this.#random = random;
  }

  portOf(process: SimulatedProcess): ShardObjects {
    const { objects } = this.content;
    const read = <T>(look: () => T | undefined): Promise<ShardReply<T>> =>
      this.#request(process, () => {
        if (this.#random.chance(this.faults.silence / 2)) return SILENCE;
        const value = look();
        return value === undefined ? { kind: "missing" } : { kind: "ok", value };
      });
    const write = (object: ShardObject) => this.#write(process, object, this.faults);
    return {
      get: (name) => read(() => objects.get(name)),
      list: (notOlderThan) => read(() => this.content.list(this.#random.chance(0.5) ? notOlderThan : undefined)),
      create: write,
      replace: write,
    };
  }

  #write(process: SimulatedProcess, object: ShardObject, faults: ApiFaults): Promise<ShardReply<ShardObject>> {
    const random = this.#random;
    return this.#request(process, () => {
      if (random.chance(faults.death)) process.end();
      if (random.chance(faults.pause)) {
        process.pause();
        this.#scheduler.after(random.between(100_000, 3_000_000), null, () => process.resume());
      }
      if (random.chance(faults.label)) this.content.label(object.metadata.name, random.id());
      // The hardest refusal is that of a write which was sent before and may still arrive.
      const isRepeated = this.#held.some(({ spec }) => isSameSpec(spec, object.spec));
      if (random.chance(faults.refusal * (isRepeated ? 3 : 1))) return { kind: "refused", reason: "403: forbidden" };
      if (!random.chance(faults.silence)) return this.#land(object, { isLate: false });
      const fate = random.pick(["now", "never", "late", "held", "held"]);
      const lateUs = random.between(1000, random.pick([200_000, 2_000_000]));
      if (fate === "now") this.#land(object, { isLate: false });
      if (fate === "late") this.#scheduler.after(lateUs, null, () => void this.#land(object, { isLate: true }));
      if (fate === "held") this.#held.push(object);
      return SILENCE;
    });
  }

  #land(object: ShardObject, how: { isLate: boolean }): ShardReply<ShardObject> {
    const reply = this.content.write(object);
    if (reply.kind === "ok") this.onWritten(reply.value, how);
    for (const held of reply.kind === "ok" && object.spec.kind === "Root" ? this.#held.splice(0) : []) {
      this.#scheduler.after(this.#random.between(1, 10_000), null, () => void this.#land(held, { isLate: true }));
    }
    return reply;
  }

  #request<T>(process: SimulatedProcess, serve: () => ShardReply<T>): Promise<ShardReply<T>> {
    const wayUs = (): number => this.#random.between(200, this.#random.chance(0.05) ? 100_000 : 5000);
    return new Promise((resolve) => {
      this.#scheduler.after(wayUs(), null, () => {
        const reply = serve();
        this.#scheduler.after(wayUs(), process, () => resolve(reply));
      });
    });
  }
}
