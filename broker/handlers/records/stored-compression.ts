import type { TopicConfig } from "#contract/config-values.ts";
import type { Compression } from "#protocol/records/compression-in-threads.ts";
import { compressionCodecs, compressionOf } from "#protocol/records/record-batch.ts";

/** The compression that `compression.type` demands for a producer's batch. Null: it is stored as it came. */
export function storedCompression(batch: Uint8Array, config: TopicConfig): Compression | null {
  const { compressionType: type } = config;
  if (type === "producer") return null;
  const codec = type === "uncompressed" ? compressionCodecs.none : compressionCodecs[type];
  if (compressionOf(batch, 0) === codec) return null;
  if (type === "gzip") return { codec, level: config.compressionGzipLevel };
  return type === "zstd" ? { codec, level: config.compressionZstdLevel } : { codec };
}
