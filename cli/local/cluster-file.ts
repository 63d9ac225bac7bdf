import path from "node:path";
import { crc32c } from "#base/crc32c.ts";
import { type Check, isObject, list, nullable, object, optional, parseJson, text, whole } from "#base/shape.ts";
import type { BackupSettings, RestoreTarget } from "#contract/backup.ts";
import type { ObjectStoreSettings } from "#contract/object-store-settings.ts";
import type { SaslMechanism } from "#contract/users.ts";
import { readText, writeJson } from "./files.ts";
import type { StoredSettings } from "./stored-settings.ts";

/** `cluster.json` of a data folder: what runs, always true. */
export interface ClusterFile {
  /** Kafka addresses, comma-separated, as clients want them. */
  readonly bootstrap: string;
  readonly clusterId: string;
  /** Base URL of the schema registry on the first broker; absent when it is off. Every `api` serves it too. */
  readonly schemaRegistry?: string;
  /** The process that started the others. */
  readonly supervisor: { readonly pid: number };
  readonly controller: ProcessEntry & { readonly url: string };
  readonly brokers: readonly BrokerEntry[];
  /** Present until every broker is registered, and the Topics and Users of the files exist. */
  readonly isStarting?: true;
  /** The start is waiting for a restore or a scale-down. Either can take hours, so commands do not wait. */
  readonly isMovingData?: true;
}

export interface ProcessEntry {
  /** null while it does not run. */
  readonly pid: number | null;
  /** Names this very process; null until it has said so. */
  readonly incarnation: string | null;
}

export interface BrokerEntry extends ProcessEntry {
  readonly id: number;
  /** host:port of the loopback listener. */
  readonly kafka: string;
  /** Base URL. */
  readonly http: string;
  /** Base URL of the HTTP API for applications; absent when it is not served. */
  readonly api?: string;
}

/** `identity.json`: what stays the same over every start on a data folder. */
export interface Identity {
  readonly clusterId: string;
  /** Name of the Cluster resource. */
  readonly name: string;
  readonly ports: LocalPorts;
  /** The port of the Cluster's first listener when a file was last applied. It shows whether the port was edited. */
  readonly filePort?: number;
  /** Present if the last start had listeners besides the loopback listener. A later start does not inherit them. */
  readonly listeners?: { readonly defaultPort: number; readonly configured: readonly object[] };
  /** What brokers demand of clients; absent: nothing. */
  readonly security?: LocalSecurity;
  /** It was started with `--secure`: that counts wherever a Cluster does not say `security`. */
  readonly isSecure?: true;
  /**
   * Every start rewrites the identity with only the fields that it knows. After a start of 0.7.0 this field is
   * therefore absent, and never stale.
   */
  readonly settings?: StoredSettings;
  /** From `--store`. It contains no credentials. */
  readonly objectStore?: ObjectStoreSettings;
  /** From `--backup`. */
  readonly backup?: BackupSettings;
  /** The settings from before `--no-backup`. */
  readonly disabledBackup?: BackupSettings;
  /** The `--restore` that created the cluster. */
  readonly restore?: RememberedRestore;
  /** The options of the last start, if its restore failed before the cluster was ready. Every start clears it. */
  readonly failedRestore?: string;
}

export interface RememberedRestore {
  /** It contains no credentials. */
  readonly source: ObjectStoreSettings;
  /** The options that selected the restore point, as they were written. */
  readonly selection: string;
  /** Names exactly one restore point. */
  readonly target: RestoreTarget;
  readonly allowOpen: boolean;
  /** The cluster no longer depends on the source. */
  readonly isDone?: true;
}

/** How clients authenticate, and how they are authorized (null: no authorization). */
export interface LocalSecurity {
  readonly mechanisms: readonly SaslMechanism[];
  /** Whose tokens are accepted, as brokers read it. */
  readonly oauth?: object;
  /** Whom their certificates name, as brokers read it. */
  readonly certificates?: object;
  readonly authorization: { readonly superUsers: readonly string[]; readonly mode: "Enforce" | "Report" } | null;
}

/** By broker id; as many as there are brokers. */
export interface LocalPorts {
  readonly controller: number;
  readonly kafka: readonly number[];
  readonly http: readonly number[];
  /** Of the HTTP API for applications; none when it is not served. */
  readonly api: readonly number[];
}

export const CLUSTER_FILE = "cluster.json";
export const IDENTITY_FILE = "identity.json";
/** The cluster's internal token; for its owner's eyes only. */
export const TOKEN_FILE = "token";
/** Settings for Kafka clients. Only a cluster that speaks TLS has the file. */
export const CLIENT_FILE = "client.properties";

const url: Check = (value) => typeof value === "string" && URL.canParse(value);
const entry = { pid: nullable(whole(1)), incarnation: nullable(text) };
const isClusterFile = object({
  bootstrap: text,
  clusterId: text,
  supervisor: object({ pid: whole(1) }),
  controller: object({ ...entry, url }),
  brokers: list(object({ ...entry, id: whole(0), kafka: text, http: url })),
});

/** Null when there is none, or nothing readable: then nothing of it is relied on. */
export function readClusterFile(file: string): ClusterFile | null {
  const value = parseJson(readText(file) ?? "");
  return isClusterFile(value) ? (value as ClusterFile) : null;
}

/** One of the two copies of the identity. */
interface StoredIdentity {
  readonly identity: Identity;
  /** Increases with every change. Null: the file has no checksum, because 0.1.0 wrote it or it was edited. */
  readonly revision: number | null;
}

const port: Check = (value) => whole(0)(value) && (value as number) <= 65_535;
const isIdentity = object({
  clusterId: text,
  name: text,
  ports: object({ controller: port, kafka: list(port), http: list(port), api: optional(list(port)) }),
});
const checksumOf = (value: object): number => crc32c(Buffer.from(JSON.stringify(value)));
const copyOf = (file: string): string => path.join(path.dirname(file), "run", IDENTITY_FILE);

function readStored(file: string): StoredIdentity | null | "unreadable" {
  const content = readText(file);
  if (content === null) return null;
  const value = parseJson(content);
  if (!isObject(value) || !isIdentity(value)) return "unreadable";
  const { checksum, ...checked } = value;
  if (checksum !== undefined && checksum !== checksumOf(checked)) return "unreadable";
  const { revision, ...identity } = checked;
  return { identity: identity as unknown as Identity, revision: checksum === undefined ? null : Number(revision) };
}

/** The copy in `run/` replaces a file that is missing, damaged or older. */
function newestStored(file: string): { stored: StoredIdentity | null | "unreadable"; isCopy: boolean } {
  const own = readStored(file);
  const copy = readStored(copyOf(file));
  if (copy === null || copy === "unreadable") return { stored: own, isCopy: false };
  const isCopy = own === null || own === "unreadable" || (own.revision ?? Infinity) < (copy.revision ?? 0);
  return { stored: isCopy ? copy : own, isCopy };
}

/** Null when there is no identity; "unreadable" when no copy of it is intact. */
export function readIdentity(file: string): Identity | null | "unreadable" {
  const { stored } = newestStored(file);
  return stored === null || stored === "unreadable" ? stored : stored.identity;
}

/** Whether `readIdentity` has to use the copy. */
export const isIdentityDamaged = (file: string): boolean => newestStored(file).isCopy;

/** Writes both copies. `run/` must exist. */
export function writeIdentity(file: string, identity: Identity): void {
  const [own, copy] = [readStored(file), readStored(copyOf(file))];
  const revisions = [own, copy].map((one) => (one === null || one === "unreadable" ? 0 : (one.revision ?? 0)));
  const newest = Math.max(...revisions);
  const isSame = JSON.stringify(readIdentity(file)) === JSON.stringify(identity);
  const checked = { ...identity, revision: isSame && !revisions.includes(0) ? newest : newest + 1 };
  for (const target of [file, copyOf(file)]) {
    writeJson(target, { ...checked, checksum: checksumOf(checked) }, { survivesPowerCut: true });
  }
}

/** Null if the file is missing, or holds nothing that an HTTP header can carry. */
export function tokenIn(file: string): string | null {
  const token = (readText(file) ?? "").trim();
  return /^[\x21-\x7e]+$/.test(token) ? token : null;
}
