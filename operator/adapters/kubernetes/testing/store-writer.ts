import { assert } from "#base/assert.ts";
import { isTidemarkError } from "#base/errors.ts";
import { silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import type { Change } from "../../../../controller/machine/changes.ts";
import { type State, stateOf } from "../../../../controller/machine/state.ts";
import type { CommitOutcome, StoreWrite } from "../../../../controller/store/metadata-store.ts";
import type { ShardObject } from "../shard-objects.ts";
import { ShardStore, type ShardStoreOptions } from "../shard-store.ts";
import { after, commitOf, emptyState, takeoverOf } from "./commits.ts";
import { type FakeApi, FakeShardObjects, type WriteFault } from "./fake-shard-objects.ts";

export const LABELS = { "tidemark.dev/cluster": "demo" };

type WriterOptions = Partial<ShardStoreOptions> & { fault?: (write: number, object: ShardObject) => WriteFault };

/** One controller's store, and the state that its commits have made. */
export class Writer {
  readonly clock = new FakeClock();
  readonly objects: FakeShardObjects;
  readonly store: ShardStore;
  readonly #name: string;
  state = emptyState();

  constructor(api: FakeApi, name: string, { fault, ...options }: WriterOptions = {}) {
    this.objects = new FakeShardObjects(api, fault);
    const ports = { objects: this.objects, clock: this.clock, logger: silent };
    this.store = new ShardStore(ports, { cluster: "demo", labels: LABELS, ...options });
    this.#name = name;
  }

  async load(): Promise<this> {
    const { state, version } = await this.store.load();
    this.state = stateOf(state, version, {});
    return this;
  }

  takeOver(): Promise<CommitOutcome> {
    return this.send(takeoverOf(this.state, this.#name));
  }

  commit(changes: readonly Change[]): Promise<CommitOutcome> {
    return this.send(this.writeOf(changes));
  }

  writeOf(changes: readonly Change[]): StoreWrite {
    return commitOf(this.state, this.#name, changes);
  }

  async send(write: StoreWrite): Promise<CommitOutcome> {
    const outcome = await this.store.commit(write);
    if (outcome === "committed") this.state = after(this.state, write);
    return outcome;
  }
}

export async function tookOver(api: FakeApi, name: string, options: WriterOptions = {}): Promise<Writer> {
  const writer = await new Writer(api, name, options).load();
  assert((await writer.takeOver()) === "committed", "nothing stands against this takeover");
  return writer;
}

export const stateIn = async (api: FakeApi): Promise<State> => (await new Writer(api, "reader").load()).state;

export const codeOf = (run: Promise<unknown>): Promise<string> =>
  run.then(
    () => "none",
    (error: unknown) => (isTidemarkError(error) ? error.code : String(error)),
  );
