import type { MirrorContext, MirrorTask } from "../context.ts";
import { TopicCopier } from "./topics.ts";

/** The tasks of shard 0, which copy everything except records. */
export function metadataTasks(context: MirrorContext): MirrorTask[] {
  const topics = new TopicCopier(context);
  return [{ name: "copying topics", periodMs: 10_000, step: () => topics.copy(null) }];
}
