import { isSameVersion, type MetadataVersion } from "#contract/rows.ts";
import { apply } from "../../../controller/machine/apply.ts";
import { type State, stateOf } from "../../../controller/machine/state.ts";
import type { CommitOutcome, Loaded, StoreWrite, Written } from "../../../controller/store/metadata-store.ts";
import { comparable, emptyState } from "../../../operator/adapters/kubernetes/testing/commits.ts";

const nameOf = ({ controllerEpoch, sequence }: MetadataVersion): string => `${controllerEpoch}.${sequence}`;
const keyOf = ({ version, writer }: Written): string => `${nameOf(version)} of ${writer}`;

/** Knows what the store has to hold, by applying the commits that count one after the other. */
export class StoreOracle {
  /** The first thing that was wrong. */
  violation: { readonly invariant: "S1" | "S2" | "S3" | "S4"; readonly text: string } | null = null;
  #state: State = emptyState();
  #lines = comparable(this.#state);
  #newest = keyOf({ version: this.#state.version, writer: "" });
  readonly #counted = new Set<string>();
  /** Commits that were sent and not refused. */
  readonly #sent = new Map<string, StoreWrite>();

  fail(invariant: NonNullable<StoreOracle["violation"]>["invariant"], text: string): void {
    this.violation ??= { invariant, text };
  }

  onSent(write: StoreWrite): void {
    this.#sent.set(keyOf(write), write);
  }

  onOutcome(write: StoreWrite, outcome: CommitOutcome): void {
    const key = keyOf(write);
    if (outcome === "committed" && !this.#counted.has(key)) this.fail("S3", `${key} is confirmed, and does not count`);
    if (typeof outcome !== "object") return;
    if (this.#counted.has(key)) this.fail("S3", `${key} is refused, and counts`);
    this.#sent.delete(key);
  }

  /** What a new controller would read now. To be called after every write. */
  onRead(loaded: Loaded): void {
    const key = keyOf(loaded);
    if (key !== this.#newest) {
      const write = this.#sent.get(key);
      if (write === undefined) return this.fail("S3", `${key} counts, and was refused`);
      if (!isSameVersion(write.expected, this.#state.version)) return this.fail("S2", `${key} follows ${this.#newest}`);
      this.#state = apply(this.#state, write.changes, write.version);
      this.#lines = comparable(this.#state);
      this.#newest = key;
      this.#counted.add(key);
    }
    const lines = comparable(stateOf(loaded.state, loaded.version, {}));
    const wrong = lines.find((line, at) => line !== this.#lines[at]) ?? this.#lines[lines.length];
    if (wrong !== undefined) this.fail("S2", `${key} is not what its commits have made: ${wrong.slice(0, 120)}`);
  }
}
