import { SCHEMAS_TOPIC } from "#contract/internal-topics.ts";
import { keyOfId, recordOf } from "../../../broker/registry/entries.ts";
import type { Facts } from "./facts.ts";
import { causeOf, type LedgerRecord } from "./ledger.ts";

export const ONE_SCHEMA_AN_ID = 34;
export const IDS_RESOLVE = 35;

export interface SchemaId {
  /** "." or ".name". */
  readonly context: string;
  readonly id: number;
}

/** An id that a client has received in a response. */
export interface KnownId extends SchemaId {
  /** The name that the workload gave the schema. */
  readonly schema: string;
  readonly knownAtMs: number;
  /** The id was issued after the restore point of this cluster, so it may return 404. */
  readonly isBeyondRestore: boolean;
}

export interface IdWatcher {
  nowMs(): number;
  fail(invariant: number, text: string): void;
  /** Whether the id's record was lost in a way that the documentation allows. */
  isExcused(id: SchemaId): boolean;
}

export const nameOfId = ({ context, id }: SchemaId): string => `id ${id} of context "${context}"`;

/** What all clients of one registry, and of the registries that it was restored from, know about ids. */
export class SchemaIds {
  readonly #watcher: IdWatcher;
  readonly #known = new Map<string, KnownId>();
  /** By schema: when its permanent deletion was first requested. */
  readonly #deletedAtMs = new Map<string, number>();
  /** The ids that an import has asked for. */
  readonly #imported = new Set<string>();

  constructor(watcher: IdWatcher) {
    this.#watcher = watcher;
  }

  /** Oldest first. */
  get known(): KnownId[] {
    return [...this.#known.values()];
  }

  /** The ids that must resolve now. */
  get required(): KnownId[] {
    return this.known.filter((one) => !this.#mayBeAbsent(one) && !this.#watcher.isExcused(one));
  }

  #mayBeAbsent({ schema, isBeyondRestore }: KnownId): boolean {
    return isBeyondRestore || this.#deletedAtMs.has(schema);
  }

  /** A response says that the id names the schema. */
  named(id: SchemaId, schema: string): void {
    const known = this.#known.get(nameOfId(id));
    if (known === undefined) {
      this.#known.set(nameOfId(id), { ...id, schema, knownAtMs: this.#watcher.nowMs(), isBeyondRestore: false });
    } else if (known.schema !== schema && !this.#isReplaceable(id)) {
      const since = `${known.schema} since ${Math.round(known.knownAtMs)} ms`;
      this.#watcher.fail(ONE_SCHEMA_AN_ID, `${nameOfId(id)} names ${schema}, but has named ${since}`);
    }
  }

  importing(id: SchemaId): void {
    this.#imported.add(nameOfId(id));
  }

  /** A registry cannot check an import against a lost record, and only an import can restore that record. */
  #isReplaceable(id: SchemaId): boolean {
    return this.#imported.has(nameOfId(id)) && this.#watcher.isExcused(id);
  }

  deleting(schema: string): void {
    if (!this.#deletedAtMs.has(schema)) this.#deletedAtMs.set(schema, this.#watcher.nowMs());
  }

  /** Call it when a lookup is sent, and call its result at a 404. No loss excuses a 404: it requires a 503. */
  lookingUp(id: SchemaId): (broker: string) => void {
    const known = this.#known.get(nameOfId(id));
    return (broker) => {
      if (known === undefined || this.#mayBeAbsent(known)) return;
      const what = `${nameOfId(id)}, which has named ${known.schema} since ${Math.round(known.knownAtMs)} ms`;
      this.#watcher.fail(IDS_RESOLVE, `${broker} returns 404 for ${what}`);
    };
  }

  /**
   * Learns the ids that another cluster had issued until it was lost at `untilMs`. This cluster must have those from
   * before `restoredBeforeMs`. Ids that it already knows keep their status.
   */
  inherit(source: SchemaIds, { restoredBeforeMs, untilMs }: { restoredBeforeMs: number; untilMs: number }): void {
    for (const [name, one] of source.#known) {
      if (one.knownAtMs > untilMs || this.#known.has(name) || source.#isReplaceable(one)) continue;
      const isRestored = one.knownAtMs < restoredBeforeMs && !one.isBeyondRestore && !source.#watcher.isExcused(one);
      this.#known.set(name, { ...one, isBeyondRestore: !isRestored });
    }
    for (const [schema, atMs] of source.#deletedAtMs) if (atMs <= untilMs) this.#deletedAtMs.set(schema, atMs);
  }
}

/** The committed records of the id that have left the log. */
export function lostRecordsOfId(facts: Facts, { context, id }: SchemaId): LedgerRecord[] {
  const owner = Buffer.from(recordOf({ key: keyOfId(context, id), entry: null }).key).toString();
  return facts.lostRecordsOf({ topic: SCHEMAS_TOPIC, owner });
}

/** The registry syncs its records, so a power loss excuses nothing. */
export const isPermittedLoss = ({ loss }: LedgerRecord): boolean =>
  loss !== null && ![null, "powerLoss", "afterGap", "unexcused"].includes(causeOf(loss));
