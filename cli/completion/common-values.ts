import type { Option } from "commander";
import { topicConfigKeys } from "#contract/config-keys.ts";
import { compatibilityLevels } from "#contract/registry.ts";

const LOG_ENDS = ["beginning", "end"];

/** By the option's syntax, which distinguishes the `--from` of `consume` from that of `mirror`. */
export const COMMON_VALUES: Readonly<Record<string, readonly string[]>> = {
  "--offset <where>": LOG_ENDS,
  "--from <where>": LOG_ENDS,
  "--to <where>": LOG_ENDS,
  "--format <text>": ["value", "key-value", "json"],
  "--key-schema <schema>": ["latest"],
  "--value-schema <schema>": ["latest"],
  "--broker <id>": ["all"],
  "--set <level>": compatibilityLevels,
  "--config <key=value>": [...topicConfigKeys.keys()].sort().map((key) => `${key}=`),
};

/** The keywords of an option that also accepts other values, and so cannot declare its choices to Commander. */
export const commonValuesOf = ({ flags }: Option): readonly string[] => COMMON_VALUES[flags] ?? [];
