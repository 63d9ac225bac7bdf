import { type Check, flag, list, nullable, object, text, whole } from "../base/shape.ts";
import type { MoveOptions } from "./balancing.ts";
import type { ConfigMap } from "./config-values.ts";
import { REASSIGN_AFTER_KEY } from "./healing.ts";

/** `tidemark up` posts `MoveSettings` to this route of its controller. */
export const MOVE_SETTINGS_PATH = "/v1/move-settings";

export interface MoveSettings {
  readonly moves: MoveOptions;
  /** The value in the Cluster's `spec.config`; null if it has none. */
  readonly reassignAfterMs: string | null;
}

export const balancingOptionsShape: Check = object({
  isEnabled: flag,
  excludedTopics: list(text),
  minGainPercent: whole(0),
  cooldownMs: whole(0),
});

export const moveOptionsShape: Check = object({ balancing: balancingOptionsShape, isPaused: flag, isRolling: flag });

export const moveSettingsShape: Check = object({ moves: moveOptionsShape, reassignAfterMs: nullable(text) });

export function withReassignAfter(config: ConfigMap, value: string | null): ConfigMap {
  const { [REASSIGN_AFTER_KEY]: _, ...others } = config;
  return value === null ? others : { ...others, [REASSIGN_AFTER_KEY]: value };
}
