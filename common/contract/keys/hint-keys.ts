import type { ConfigKeyDrafts } from "../config-key.ts";

/*
 * Topic keys of Kafka features that Tidemark lacks. Tools that copy topics also copy these keys, so they may be
 * set where that does no harm, and have no effect. A value that would enable such a feature is rejected.
 */

const NO_REMOTE_STORAGE = "Has no effect: remote (tiered) storage is not supported.";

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
  "errors.deadletterqueue.group.enable": {
    type: "boolean",
    defaultValue: "false",
    isHint: true,
    doc: "Has no effect: share groups have no dead-letter topic.",
  },
  "local.retention.bytes": {
    type: "long",
    defaultValue: "-2",
    least: -2,
    synonyms: ["log.local.retention.bytes"],
    isHint: true,
    doc: `${NO_REMOTE_STORAGE} Only retention.bytes applies.`,
  },
  "local.retention.ms": {
    type: "long",
    defaultValue: "-2",
    least: -2,
    synonyms: ["log.local.retention.ms"],
    isHint: true,
    doc: `${NO_REMOTE_STORAGE} Only retention.ms applies.`,
  },
  preallocate: {
    type: "boolean",
    defaultValue: "false",
    synonyms: ["log.preallocate"],
    isHint: true,
    doc: "Has no effect: files are not preallocated.",
  },
  "remote.copy.lag.bytes": {
    type: "long",
    defaultValue: "-1",
    least: -1,
    synonyms: ["log.remote.copy.lag.bytes"],
    isHint: true,
    doc: NO_REMOTE_STORAGE,
  },
  "remote.copy.lag.ms": {
    type: "long",
    defaultValue: "0",
    least: -1,
    synonyms: ["log.remote.copy.lag.ms"],
    isHint: true,
    doc: NO_REMOTE_STORAGE,
  },
  "remote.log.copy.disable": { type: "boolean", defaultValue: "false", isHint: true, doc: NO_REMOTE_STORAGE },
  "remote.log.delete.on.disable": { type: "boolean", defaultValue: "false", isHint: true, doc: NO_REMOTE_STORAGE },
  "remote.storage.enable": {
    type: "boolean",
    defaultValue: "false",
    refused: { value: "true", why: "remote storage is not supported" },
    isHint: true,
    doc: "Must be false: remote (tiered) storage is not supported.",
  },
};
