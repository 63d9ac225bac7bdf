import { randomBytes } from "node:crypto";
import { openObjectStore } from "#adapters/object-store/open-store.ts";
import { TidemarkError } from "#base/errors.ts";
import { type ObjectStoreSettings, storeLocation } from "#contract/object-store-settings.ts";
import { isObjectStoreError, type ObjectStoreError } from "#ports/object-store.ts";
import { probeStore } from "#ports/object-store-probe.ts";
import { type Identity, readIdentity, writeIdentity } from "../local/cluster-file.ts";
import { makeFolder } from "../local/files.ts";

/** `--store`; false for `--no-store`, undefined for neither. */
export type StoreChoice = ObjectStoreSettings | false | undefined;

type StoreField = Pick<Identity, "objectStore">;

const fieldOf = (objectStore: ObjectStoreSettings | undefined): StoreField => (objectStore ? { objectStore } : {});

/** The object store of a cluster on this machine, which its data directory remembers. */
export class LocalStore {
  readonly #choice: StoreChoice;
  readonly #say: (line: string) => void;
  #settings: ObjectStoreSettings | undefined;
  #isChanged = false;

  constructor(choice: StoreChoice, say: (line: string) => void) {
    this.#choice = choice;
    this.#say = say;
  }

  get brokerOptions(): StoreField {
    return fieldOf(this.#settings);
  }

  get location(): string | undefined {
    return this.#settings && storeLocation(this.#settings);
  }

  /**
   * Selects the store of this start, and returns the field of the identity. A new store must pass the probe. The
   * remembered store may be down, because the cluster must start without it.
   * @throws TidemarkError BAD_INPUT, FOLDER_IN_USE
   */
  async plan(identity: Identity | null, start: { clusterId: string; isRunning: boolean }): Promise<StoreField> {
    const remembered = identity?.objectStore;
    const settings = this.#choice === false ? undefined : (this.#choice ?? remembered);
    this.#settings = settings;
    this.#isChanged = JSON.stringify(settings) !== JSON.stringify(remembered);
    if (this.#isChanged && start.isRunning) {
      throw new TidemarkError(
        "FOLDER_IN_USE",
        "the cluster is running; stop its processes before you change its store",
      );
    }
    if (settings === undefined) return fieldOf(remembered);
    if (this.#isChanged) {
      if (settings.kind === "directory") makeFolder(settings.path);
      const failure = await failureOf(settings, start.clusterId);
      // A full store is not a mistyped one, and may have the backup that this start restores.
      if (failure?.reason === "QuotaExceeded") this.#say(`warning: ${failure.message}`);
      else if (failure !== null) throw new TidemarkError("BAD_INPUT", `--store: ${failure.message}`);
    } else {
      void failureOf(settings, start.clusterId).then((failure) => failure && this.#say(`warning: ${failure.message}`));
    }
    return fieldOf(remembered ?? settings);
  }

  /**
   * Replaces the remembered store, once the brokers have registered. The controller rejects them if data exists only in
   * the previous store, and the data directory must then still remember that one.
   */
  remember(identityFile: string): void {
    const identity = this.#isChanged ? readIdentity(identityFile) : null;
    if (identity === null || identity === "unreadable") return;
    const { objectStore: _previous, ...rest } = identity;
    writeIdentity(identityFile, { ...rest, ...this.brokerOptions });
  }
}

async function failureOf(settings: ObjectStoreSettings, clusterId: string): Promise<ObjectStoreError | null> {
  const store = await openObjectStore(settings);
  try {
    await probeStore(store, { clusterId, name: randomBytes(8).toString("hex") });
    return null;
  } catch (error) {
    if (!isObjectStoreError(error)) throw error;
    return error;
  } finally {
    store.close();
  }
}
