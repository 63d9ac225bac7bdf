export type ConfigType = "boolean" | "string" | "int" | "long" | "double" | "list";
/**
 * How a broker key can be updated while brokers run: `readOnly` not at all, `clusterWide` for all brokers at once,
 * `perBroker` also for a single broker.
 */
export type ConfigUpdate = "readOnly" | "clusterWide" | "perBroker";

/** A broker key that supplies the value of another key that is not set. The value is multiplied by `factor`. */
export interface ConfigSynonym {
  readonly key: string;
  readonly factor: number;
}

export interface ConfigKey {
  readonly name: string;
  readonly type: ConfigType;
  /** Null if the next synonym supplies the default. A key without synonyms then has no value unless it is set. */
  readonly defaultValue: string | null;
  /** The minimum of a number. */
  readonly least?: number;
  /** The maximum of a number. */
  readonly most?: number;
  /** The valid values of a string, or of the elements of a list. */
  readonly oneOf?: readonly string[];
  /** An invalid number between `least` and `most`. */
  readonly except?: number;
  /** The value is a list of replicas, each `PARTITION:BROKER`, or `*` for all replicas. */
  readonly isOfReplicas?: true;
  /** The value is a comma-separated list of `ADDRESS:NUMBER`. */
  readonly isOfAddresses?: true;
  /** The value is the position at which a share group starts to read: see `offsetResetOf`. */
  readonly isOffsetReset?: true;
  /** A string must not start with this prefix. */
  readonly forbiddenPrefix?: string;
  /** The key may be set, but has no effect. `doc` explains why that is harmless. */
  readonly isHint?: true;
  readonly update: ConfigUpdate;
  /** The first synonym that is set applies. A topic key lists broker keys; a broker key itself, then coarser units. */
  readonly synonyms: readonly ConfigSynonym[];
  readonly doc: string;
}

/** The definition of a key. By default, `update` is readOnly and there are no synonyms. */
export type ConfigKeyDraft = Omit<ConfigKey, "name" | "update" | "synonyms"> & {
  readonly update?: ConfigUpdate;
  readonly synonyms?: readonly (string | readonly [string, number])[];
};

/** Key definitions, by key name. */
export type ConfigKeyDrafts = Readonly<Record<string, ConfigKeyDraft>>;
