import { recoverLog as original } from "../../../broker/storage/recovery/log-recovery.ts";

export * from "../../../broker/storage/recovery/log-recovery.ts";

export const recoverLog: typeof original = async (folder, options) => {
  const first = (await folder.list()).find((name) => name.endsWith(".log"));
  const { checkpoint } = options;
  if (checkpoint === null || first === undefined) return await original(folder, options);
  const logStart = Math.max(checkpoint.logStart, Number.parseInt(first, 10)) as typeof checkpoint.logStart;
  return await original(folder, { ...options, checkpoint: { ...checkpoint, logStart } });
};
