import { isDeepStrictEqual } from "node:util";
import { type Check, flag, object, optional, parseJsonAs, text, textMap } from "#base/shape.ts";
import { DEFAULT_BALANCING, type MoveOptions } from "#contract/balancing.ts";
import { validateStaticConfig } from "#contract/config-validation.ts";
import type { ConfigMap } from "#contract/config-values.ts";
import { REASSIGN_AFTER_KEY } from "#contract/healing.ts";
import { FIELDS_OF_HTTP_KEYS } from "#contract/keys/http-keys.ts";
import { moveOptionsShape } from "#contract/move-settings.ts";
import { DEFAULT_FACTOR_KEY, FULL_FACTOR, MIN_ISR_KEY } from "#contract/size-defaults.ts";
import type { Identity } from "../local/cluster-file.ts";
import { readText } from "../local/files.ts";
import type { ClusterSettings } from "../local/stored-settings.ts";
import { clusterConfig } from "./cluster-config.ts";
import { optionsFileOf } from "./options-files.ts";

/** The fields of a controller's or broker's options file that come from the Cluster. */
interface ProcessOptions {
  readonly clusterId: string;
  readonly config: ConfigMap;
  readonly moves?: MoveOptions;
  readonly api?: { readonly mustLogIn?: boolean };
}

const isProcessOptions: Check = object({
  clusterId: text,
  config: textMap,
  moves: optional(moveOptionsShape),
  api: optional(object({ mustLogIn: optional(flag) })),
});

/** The controller's config may differ from the brokers' in the two keys that this omits. */
function sharedConfigOf({ config }: ProcessOptions): ConfigMap {
  const { [MIN_ISR_KEY]: _minIsr, [REASSIGN_AFTER_KEY]: _reassignAfter, ...shared } = config;
  return shared;
}

/** The defaults that were computed for `config`. They must not be kept, or they would not follow a later scale-up. */
function defaultsIn(config: ConfigMap, { brokers, isContainer }: { brokers: number; isContainer: boolean }): ConfigMap {
  const factor = Number(config[DEFAULT_FACTOR_KEY] ?? Math.min(FULL_FACTOR, brokers));
  // A scale-down that was rejected or cancelled leaves the defaults of fewer brokers than the directory has. If the
  // Cluster had set the low factor, the controller would also have the min ISR.
  const size = factor < FULL_FACTOR && !(MIN_ISR_KEY in config) ? factor : Math.max(brokers, factor);
  const defaults = clusterConfig({ [DEFAULT_FACTOR_KEY]: String(factor) }, { brokers: size, isForTests: isContainer });
  return { ...defaults, [DEFAULT_FACTOR_KEY]: String(Math.min(FULL_FACTOR, size)) };
}

/**
 * Derives the last Cluster's settings from the options files in `run/`, for an identity that has no settings. The
 * files have no checksum, so the result is null if they contradict each other, and if none is readable.
 * @param start.variables  The configs of this start's variables. The files cannot tell them from the Cluster's.
 */
export function settingsInOptionsFiles(
  directory: string,
  { clusterId, ports }: Identity,
  start: { readonly isContainer: boolean; readonly variables: ConfigMap },
): ClusterSettings | null {
  const files = [-1, ...ports.kafka.keys()]
    .flatMap((id) => parseJsonAs<ProcessOptions>(readText(optionsFileOf(directory, id)) ?? "", isProcessOptions) ?? [])
    .filter((file) => file.clusterId === clusterId && validateStaticConfig(file.config) === null);
  const [first] = files;
  if (first === undefined) return null;
  if (!files.every((file) => isDeepStrictEqual(sharedConfigOf(file), sharedConfigOf(first)))) return null;
  const defaults = defaultsIn(first.config, { brokers: ports.kafka.length, isContainer: start.isContainer });
  const own = Object.entries(first.config).filter(
    ([key, value]) => value !== defaults[key] && !(key in FIELDS_OF_HTTP_KEYS) && !(key in start.variables),
  );
  const { balancing = DEFAULT_BALANCING } = first.moves ?? {};
  return {
    config: Object.fromEntries(own),
    ...(!isDeepStrictEqual(balancing, DEFAULT_BALANCING) && { balancing }),
    ...(files.some(({ api }) => api?.mustLogIn === true) && { isHttpSecure: true }),
  };
}
