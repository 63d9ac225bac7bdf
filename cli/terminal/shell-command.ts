/** A `tidemark` command that can be pasted into a POSIX shell. */
export const shellCommand = (words: readonly string[]): string =>
  [
    "tidemark",
    ...words.map((word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`)),
  ].join(" ");

/** What to do about a blocked controller of a running local cluster. */
export const recoveryAdvice = (data: string): string =>
  `to recover the metadata from the brokers, run \`${shellCommand(["up", "--recover", "--data", data])}\``;
