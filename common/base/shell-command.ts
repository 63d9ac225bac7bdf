/** A `tidemark` command that can be pasted into a POSIX shell. */
export const shellCommand = (words: readonly string[]): string =>
  [
    "tidemark",
    ...words.map((word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`)),
  ].join(" ");
