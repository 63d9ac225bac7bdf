import type { TopicId } from "#base/ids.ts";
import { smallerFactorOf } from "#contract/assignments.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { State } from "../../controller/machine/state.ts";

/** How many brokers may fail before a partition loses something. */
interface Margins {
  /** Before it rejects `acks=all`. */
  readonly writes: number;
  /** Before its stored records are gone. */
  readonly records: number;
  /** Before a record that was just acknowledged may be gone. */
  readonly acknowledgements: number;
}

const KINDS = ["writes", "records", "acknowledgements"] as const;

function marginsOf(row: PartitionRow): Margins {
  const { isr, minIsr } = row;
  // The additional replicas of a running reassignment are temporary.
  const factor = smallerFactorOf(row);
  const inSync = Math.min(isr.length, factor);
  return { writes: inSync - minIsr, records: inSync - 1, acknowledgements: minIsr - 1 };
}

/** The least that a partition with this replication factor has, with either default of min ISR. */
const leastMarginsOf = (factor: number): Margins => ({
  writes: factor - 2,
  records: factor - 1,
  acknowledgements: factor >= 3 ? 1 : 0,
});

/** The oracle: compares each commit of the controller with the previous one. */
export class SafetyMargins {
  readonly violations: string[] = [];
  #previous: State | null = null;
  /** By topic name: the lowest replication factor that was requested since the cluster was last idle. */
  readonly #lowered = new Map<string, number>();
  readonly #deleted = new Set<TopicId>();

  allowFactor(topic: string, factor: number): void {
    this.#lowered.set(topic, Math.min(factor, this.#lowered.get(topic) ?? factor));
  }

  allowDeletion(topicId: TopicId): void {
    this.#deleted.add(topicId);
  }

  /** Every request is fulfilled, so none excuses a later change. */
  onIdle(): void {
    this.#lowered.clear();
  }

  onCommit(state: State): void {
    for (const { topicId, name } of this.#previous?.topics.values() ?? []) {
      const rows = state.partitions.get(topicId);
      if (rows === undefined && !this.#deleted.has(topicId)) this.violations.push(`topic ${name} was deleted`);
      for (const before of this.#previous?.partitions.get(topicId) ?? []) {
        const after = rows?.[before.partition];
        if (after !== undefined && after !== before) this.#compare(name, { before, after });
      }
    }
    this.#previous = state;
  }

  #compare(topic: string, { before, after }: { before: PartitionRow; after: PartitionRow }): void {
    const [had, has] = [marginsOf(before), marginsOf(after)];
    const factor = this.#lowered.get(topic);
    for (const kind of KINDS) {
      if (has[kind] >= had[kind] || (factor !== undefined && has[kind] >= leastMarginsOf(factor)[kind])) continue;
      const fell = `its ${kind} tolerate ${has[kind]} failures instead of ${had[kind]}`;
      this.violations.push(`${topic}-${after.partition}: ${fell}: ${rowText(before)} became ${rowText(after)}`);
    }
  }
}

const rowText = ({ replicas, adding, removing, isr, minIsr }: PartitionRow): string =>
  JSON.stringify({ replicas, adding, removing, isr, minIsr });
