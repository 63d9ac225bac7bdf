import type { MirrorContext, MirrorTask } from "../context.ts";

/** The tasks of shard 0, which copy everything except records. */
export const metadataTasks = (_context: MirrorContext): MirrorTask[] => [];
