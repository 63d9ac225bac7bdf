import { shellCommand } from "#base/shell-command.ts";

/** What to do about a blocked controller of a running local cluster. */
export const recoveryAdvice = (data: string): string =>
  `to recover the metadata from the brokers, run \`${shellCommand(["up", "--recover", "--data", data])}\``;
