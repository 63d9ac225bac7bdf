import path from "node:path";
import { TidemarkError } from "#base/errors.ts";
import { withoutControls } from "#base/printable.ts";
import { type BalancingOptions, DEFAULT_BALANCING } from "#contract/balancing.ts";
import type { ConfigMap } from "#contract/config-values.ts";
import { REASSIGN_AFTER_KEY } from "#contract/healing.ts";
import { withoutIgnoredKeys } from "#contract/ignored-keys.ts";
import { withReassignAfter } from "#contract/move-settings.ts";
import { balancingOptionsOf } from "../../operator/resources/balancing.ts";
import type { ClusterSpec } from "../../operator/resources/cluster.ts";
import { httpConfigOf } from "../../operator/resources/http-config.ts";
import { IDENTITY_FILE, type Identity, readIdentity, writeIdentity } from "../local/cluster-file.ts";
import { type ClusterSettings, isStoredSettings, type StoredSettings } from "../local/stored-settings.ts";
import { keptVariables } from "./kept-variables.ts";
import type { LocalOptions } from "./local-options.ts";
import { mayHaveRecords } from "./record-files.ts";
import { settingsInOptionsFiles } from "./run-settings.ts";

export type SettingsOptions = Pick<LocalOptions, "folder" | "resources" | "config" | "httpConfig" | "isContainer">;

const NO_SETTINGS: StoredSettings = { cluster: { config: {} }, variables: { config: {} } };

const listed = (config: ConfigMap): string[] => Object.entries(config).map(([key, value]) => `${key}=${value}`);

function settingsOf({ config = {}, balancing, http, security }: ClusterSpec): ClusterSettings {
  return {
    config: withoutIgnoredKeys(config),
    ...(balancing && { balancing: balancingOptionsOf(balancing) }),
    ...(http?.records === false && { hidesHttpRecords: true }),
    ...((http?.security ?? security) === "Secure" && { isHttpSecure: true }),
  };
}

/**
 * The settings of a cluster on this machine, which its data directory remembers. A start without a Cluster keeps them,
 * because the defaults could delete records or expose them.
 */
export class LocalSettings {
  readonly #options: SettingsOptions;
  readonly #say: (line: string) => void;
  #settings = NO_SETTINGS;

  constructor(options: SettingsOptions, say: (line: string) => void) {
    this.#options = options;
    this.#say = say;
  }

  /** The broker configs that the user has set, without defaults. */
  get config(): ConfigMap {
    const { cluster, variables } = this.#settings;
    const restrictions = httpConfigOf({ records: cluster.hidesHttpRecords !== true });
    return { ...cluster.config, ...variables.config, ...this.#options.httpConfig, ...restrictions };
  }

  get balancing(): BalancingOptions {
    return this.#settings.cluster.balancing ?? DEFAULT_BALANCING;
  }

  get isHttpSecure(): boolean {
    return this.#settings.cluster.isHttpSecure === true;
  }

  get identityField(): Pick<Identity, "settings"> {
    return { settings: this.#settings };
  }

  /**
   * Selects the settings of this start, and prints those that come from an earlier start. It writes nothing.
   * @throws TidemarkError BAD_INPUT if the start has no Cluster, and unknown settings may protect records.
   */
  plan(identity: Identity | null): void {
    const { resources, config: given } = this.#options;
    const spec = resources?.cluster?.spec;
    const previous = identity === null ? NO_SETTINGS : this.#previousOf(identity);
    const cluster = spec === undefined ? previous.cluster : settingsOf(spec);
    const kept = keptVariables(previous, { cluster, variables: { config: given } });
    this.#settings = { cluster, variables: { config: { ...kept, ...given } } };
    const inherited = spec === undefined ? this.#describeCluster() : [];
    this.#report(inherited, "of the previous start", "start with a Cluster in -f");
    this.#report(listed(kept), "of omitted KAFKA_* variables", "set those variables or edit spec.config");
  }

  /** Takes the fields of an edited Cluster that apply without a restart. */
  update(spec: ClusterSpec): void {
    const { balancing: _replaced, config, ...others } = this.#settings.cluster;
    const cluster = {
      config: withReassignAfter(config, spec.config?.[REASSIGN_AFTER_KEY] ?? null),
      ...(spec.balancing && { balancing: balancingOptionsOf(spec.balancing) }),
      ...others,
    };
    this.#settings = { ...this.#settings, cluster };
  }

  /** Stores the result of `update`. @throws TidemarkError DISK_FULL, DISK_FAILED */
  remember(): void {
    const file = path.join(this.#options.folder, IDENTITY_FILE);
    const identity = readIdentity(file);
    if (identity !== null && identity !== "unreadable") writeIdentity(file, { ...identity, ...this.identityField });
  }

  #previousOf(identity: Identity): StoredSettings {
    const { folder, resources, isContainer, config: variables } = this.#options;
    const { settings } = identity;
    if (settings !== undefined && isStoredSettings(settings)) return settings;
    if (resources?.cluster) return NO_SETTINGS;
    if (settings !== undefined) {
      const says = "has invalid settings; quote every config value, or start with a Cluster in -f to replace them";
      throw new TidemarkError("BAD_INPUT", `${path.join(folder, IDENTITY_FILE)} ${says}`);
    }
    const cluster = settingsInOptionsFiles(folder, identity, { isContainer, variables });
    if (cluster !== null) return { ...NO_SETTINGS, cluster };
    if (!mayHaveRecords(folder, identity)) return NO_SETTINGS;
    const how = isContainer ? "mount its Cluster in /etc/tidemark once" : "start it once with its Cluster in -f";
    throw new TidemarkError(
      "BAD_INPUT",
      `${folder} has records but no readable settings, and the default retention could delete them; ${how}; ` +
        `if it never had a Cluster, write one with name: ${identity.name} and replicas: ${identity.ports.kafka.length}`,
    );
  }

  #describeCluster(): string[] {
    const { cluster, variables } = this.#settings;
    const effective = Object.entries(cluster.config).filter(([key]) => !(key in variables.config));
    return [
      ...listed(Object.fromEntries(effective)),
      ...(cluster.balancing === undefined ? [] : ["spec.balancing"]),
      ...(cluster.hidesHttpRecords === true ? ["spec.http.records=false"] : []),
    ];
  }

  #report(settings: readonly string[], source: string, remedy: string): void {
    if (settings.length === 0) return;
    this.#say(withoutControls(`keeping the settings ${source}: ${settings.join(", ")}; to change them, ${remedy}`));
  }
}
