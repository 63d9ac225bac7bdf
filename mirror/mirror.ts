import { sleep } from "#base/clock.ts";
import { isTidemarkError } from "#base/errors.ts";
import { failureText, throwIfPermanent } from "../client/errors.ts";
import type { MirrorContext, MirrorTask } from "./context.ts";
import { metadataTasks } from "./metadata/tasks.ts";

async function repeat(task: MirrorTask, { clock, logger, signal }: MirrorContext): Promise<void> {
  while (!signal.aborted) {
    try {
      await task.step();
    } catch (error) {
      if (signal.aborted) return;
      if (!isTidemarkError(error)) throwIfPermanent(error);
      logger.warn(`${task.name} failed; retrying`, {
        error: isTidemarkError(error) ? error.message : failureText(error),
      });
    }
    await sleep(clock, task.periodMs);
  }
}

/** Mirrors until `context.signal` is aborted. Rejects only for a bug. */
export async function runMirror(context: MirrorContext): Promise<void> {
  const tasks = context.settings.shard.index === 0 ? metadataTasks(context) : [];
  await Promise.all(tasks.map((task) => repeat(task, context)));
}
