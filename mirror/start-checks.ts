import { TidemarkError } from "#base/errors.ts";
import { unmatchedPatterns } from "#contract/name-patterns.ts";
import { mirrorStatus } from "../client/admin/mirror-status.ts";
import type { MirrorContext } from "./context.ts";
import { isCopied } from "./records/copied-topics.ts";

/**
 * A re-created source cannot be told from a wrong address here. Failing the topics could not be undone, so the process
 * does not start instead. @throws TidemarkError
 */
export async function checkTarget({ target, sourceClusterId, settings }: MirrorContext): Promise<void> {
  const status = await mirrorStatus(target);
  if (status === null) {
    throw new TidemarkError("REFUSED", "the target does not support mirroring; it must be Tidemark");
  }
  const other = status.topics.find((row) => isCopied(row, settings) && row.mirror?.sourceClusterId !== sourceClusterId);
  if (other === undefined) return;
  throw new TidemarkError(
    "BAD_INPUT",
    `topic ${other.name} mirrors the cluster ${other.mirror?.sourceClusterId}, but the source is ${sourceClusterId}; ` +
      "correct the source's address or exclude the topic; if the source was re-created, " +
      "save the records and delete the topic, or " +
      "promote it with --force",
  );
}

/** Only a warning, because the source may create such a topic later. */
export async function checkPatterns({ source, settings, logger }: MirrorContext): Promise<void> {
  const { topics } = await source.call((kafka) => kafka.metadata(null));
  const names = topics.flatMap(({ name, isInternal }) => (name === null || isInternal ? [] : [name]));
  const patterns = unmatchedPatterns([...settings.topics, ...settings.promote], names);
  if (patterns.length === 0) return;
  logger.warn(
    "no topic of the source matches a pattern; check it, and that the source's user may describe the topics",
    {
      patterns,
    },
  );
}
