import { kafkaErrors } from "#base/error-codes.ts";
import { aclKey } from "#contract/acls.ts";
import type { AdminRequest, AdminResponse } from "#contract/admin-calls.ts";
import { quotaEntityKey } from "#contract/quotas.ts";
import { NO_SECURITY } from "#contract/security.ts";
import { stringBytes } from "../client-state/state-kinds.ts";
import type { StatePool } from "../client-state/state-pool.ts";
import type { MetadataImage } from "../control/metadata-image.ts";
import type { ControllerCalls } from "./controller-calls.ts";

/** Estimates of the memory of one entry, besides its key. The entry repeats the names in its key. */
const ENTRY_BYTES = { acls: 200, users: 800, quotas: 200, groupConfigs: 600 } as const;
type Table = keyof typeof ENTRY_BYTES;
const TABLES = Object.keys(ENTRY_BYTES) as Table[];

const NO_MEMORY: AdminResponse = {
  kind: "failed",
  errorCode: kafkaErrors.POLICY_VIOLATION,
  errorMessage:
    "The broker has no memory for more ACLs, users, quotas and group configurations: " +
    "delete unused ones, or give the brokers more memory.",
};

/**
 * Limits the ACLs, SCRAM users, quota entities and group configurations that clients create through this broker. Every
 * broker holds all of them. Changes and deletions of existing entries always pass.
 */
export class MetadataLimit implements ControllerCalls {
  readonly #controller: ControllerCalls;
  readonly #image: MetadataImage;
  readonly #pool: StatePool;
  /** Tables are replaced, never changed. */
  readonly #tableBytes = new WeakMap<object, number>();
  /** For requests that the controller has not answered yet. */
  #reservedBytes = 0;

  constructor(controller: ControllerCalls, image: MetadataImage, pool: StatePool) {
    this.#controller = controller;
    this.#image = image;
    this.#pool = pool;
    pool.add(this);
  }

  get memoryBytes(): number {
    let bytes = this.#reservedBytes;
    for (const table of TABLES) {
      const entries = this.#entries(table);
      if (!this.#tableBytes.has(entries)) this.#tableBytes.set(entries, bytesOf(table, entries.keys()));
      bytes += this.#tableBytes.get(entries)!;
    }
    return bytes;
  }

  admin(request: AdminRequest): Promise<AdminResponse> {
    const written = writtenBy(request);
    if (written === null) return this.#controller.admin(request);
    const entries = this.#entries(written.table);
    const bytes = bytesOf(written.table, new Set(written.keys.filter((key) => !entries.has(key))));
    if (!this.#pool.admitsToLimit(bytes)) return Promise.resolve(NO_MEMORY);
    this.#reservedBytes += bytes;
    return this.#controller.admin(request).finally(() => {
      this.#reservedBytes -= bytes;
    });
  }

  #entries(table: Table): ReadonlyMap<string, unknown> {
    return table === "acls" || table === "users" ? (this.#image.security ?? NO_SECURITY)[table] : this.#image[table];
  }
}

function bytesOf(table: Table, keys: Iterable<string>): number {
  let bytes = 0;
  for (const key of keys) bytes += ENTRY_BYTES[table] + 2 * stringBytes(key);
  return bytes;
}

/** The entries that a request sets, not those that it only deletes from. */
function writtenBy(request: AdminRequest): { table: Table; keys: readonly string[] } | null {
  if (request.kind === "createAcls") return { table: "acls", keys: request.acls.map(aclKey) };
  if (request.kind === "alterMirror" && request.change.kind === "mirrorAcls") {
    return { table: "acls", keys: request.change.acls.map(aclKey) };
  }
  if (request.kind === "alterUsers") {
    return {
      table: "users",
      keys: request.changes.filter(({ verifier }) => verifier !== null).map(({ user }) => user),
    };
  }
  if (request.kind === "alterQuotas") {
    const setting = request.changes.filter(({ values }) => Object.values(values).some((value) => value !== null));
    return { table: "quotas", keys: setting.map(({ entity }) => quotaEntityKey(entity)) };
  }
  if (request.kind !== "alterConfigs") return null;
  const setting = request.resources.filter(
    ({ kind, changes }) => kind === "group" && changes.some(({ value }) => value !== null),
  );
  return { table: "groupConfigs", keys: setting.map(({ name }) => name) };
}
