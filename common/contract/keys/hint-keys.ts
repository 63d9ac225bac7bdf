import type { ConfigKeyDrafts } from "../config-key.ts";

/*
 * Topic keys of Kafka features that Tidemark lacks. Tools that copy topics also copy these keys, so they may be
 * set where that does no harm, and have no effect.
 */

export const hintKeys: ConfigKeyDrafts = {
  "compression.lz4.level": {
    type: "int",
    defaultValue: "9",
    least: 1,
    most: 17,
    synonyms: ["compression.lz4.level"],
    isHint: true,
    doc: "Has no effect: lz4 always uses its fast level. Consumers read the same records.",
  },
  preallocate: {
    type: "boolean",
    defaultValue: "false",
    synonyms: ["log.preallocate"],
    isHint: true,
    doc: "Has no effect: files are not preallocated.",
  },
};
