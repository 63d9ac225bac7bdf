import type { NoInput } from "./no-input.ts";

/** A topic, or a broker by its id. The broker "" stands for the defaults of all brokers. */
export interface SettingsResource {
  readonly kind: "topic" | "broker";
  readonly name: string;
}

/** From the most specific to the least. `static`: a broker's configuration at its start. */
export type SettingSource = "topic" | "broker" | "all-brokers" | "static" | "default" | "unknown";

export interface Setting {
  readonly key: string;
  /** Null if the key has no value, or is sensitive. */
  readonly value: string | null;
  readonly source: SettingSource;
  readonly type: "boolean" | "number" | "list" | "text";
  readonly isReadOnly: boolean;
  readonly isSensitive: boolean;
  /** Plain text. */
  readonly documentation: string | null;
  /** The valid values, if they are few and known. */
  readonly choices: readonly string[] | null;
  /** The setting that applies after a reset. Its key may be a broker's, in another unit. */
  readonly fallback: { readonly key: string; readonly value: string | null; readonly source: SettingSource } | null;
}

export interface SettingChange {
  readonly resource: SettingsResource;
  readonly key: string;
  /** Null resets the key. */
  readonly value: string | null;
  /** The user has accepted that the change may delete records. */
  readonly isConfirmed: boolean;
}

/**
 * `added`: the resource had no value of its own. `unchanged`: it had this value already, or none to reset.
 * `unconfirmed`: nothing was changed, because the change may delete records.
 */
export type SettingOutcome =
  { readonly kind: "added" | "changed" | "unchanged" } | { readonly kind: "unconfirmed"; readonly warning: string };

export interface SettingsApi {
  /** Sorted by key. */
  "settings.describe": { input: { resource: SettingsResource }; output: readonly Setting[] };
  /** The keys that can be set for all brokers, without values. */
  "settings.clusterWide": { input: NoInput; output: readonly Setting[] };
  "settings.change": { input: SettingChange; output: SettingOutcome };
}

/** The source of the values that are set on `resource` itself, and can therefore be reset there. */
export const ownSourceOf = ({ kind, name }: SettingsResource): SettingSource =>
  kind === "topic" ? "topic" : name === "" ? "all-brokers" : "broker";
