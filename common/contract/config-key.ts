export type ConfigType = "boolean" | "string" | "int" | "long" | "double" | "list";
/**
 * How a broker's key may change while brokers run: `readOnly` not at all, `clusterWide` for all brokers at once,
 * `perBroker` for a single broker, too.
 */
export type ConfigUpdate = "readOnly" | "clusterWide" | "perBroker";

/** A broker's key that gives another key its value when that is not set. The value is multiplied by `factor`. */
export interface ConfigSynonym {
  readonly key: string;
  readonly factor: number;
}

export interface ConfigKey {
  readonly name: string;
  readonly type: ConfigType;
  /** Null when the next synonym gives the default. A key without synonyms then has no value unless it is set. */
  readonly defaultValue: string | null;
  /** The least valid number. */
  readonly least?: number;
  /** The greatest valid number. */
  readonly most?: number;
  /** The valid values of a string, or of the elements of a list. */
  readonly oneOf?: readonly string[];
  /** An invalid number between `least` and `most`. */
  readonly except?: number;
  /** A value that is refused because it needs a feature that does not exist here. */
  readonly refused?: { readonly value: string; readonly why: string };
  /** The key is a list of replicas: `PARTITION:BROKER` each, or `*` alone for all. */
  readonly isOfReplicas?: true;
  /** The key is a list of `ADDRESS:NUMBER`, with commas between them. */
  readonly isOfAddresses?: true;
  /** The key says where a share group begins to read: see `offsetResetOf`. */
  readonly isOffsetReset?: true;
  /** The key may be set, but has no effect. `doc` says why that does no harm. */
  readonly isHint?: true;
  readonly update: ConfigUpdate;
  /**
   * The first one that is set counts. A topic's key names broker keys; a broker's key names itself, then coarser units.
   */
  readonly synonyms: readonly ConfigSynonym[];
  readonly doc: string;
}

/** A key in a table. Left out, `update` is readOnly, and there are no synonyms. */
export type ConfigKeyDraft = Omit<ConfigKey, "name" | "update" | "synonyms"> & {
  readonly update?: ConfigUpdate;
  readonly synonyms?: readonly (string | readonly [string, number])[];
};
