import path from "node:path";

/**
 * Who wrote a set of fixtures: the first commit with each format, whose files are in this directory, or a later
 * release, whose files are in a directory of its name. Run `write-*.ts` in a checkout of that commit to write them.
 */
export const WRITERS = [
  "the first version of its format",
  "2a462ab",
  "aefc575",
  "89f553c",
  "dcda1dd",
  "4fb9bcd",
  "4770da8",
  "69ca4b0f",
] as const;
export type Writer = (typeof WRITERS)[number];

/** The writers that support tiered storage and backup. */
export const STORE_WRITERS: readonly Writer[] = WRITERS.filter((writer) => writer !== "2a462ab");

/** For tests that start a cluster, which is slow: 0.4.0 to 0.6.0 store groups, users and topics as 0.3.0 does. */
export const CLUSTER_WRITERS: readonly Writer[] = WRITERS.filter(
  (writer) => WRITERS.indexOf(writer) <= WRITERS.indexOf("89f553c") || writer === "69ca4b0f",
);

export const fixtureOf = (writer: Writer, name: string): string =>
  path.join(import.meta.dirname, writer === WRITERS[0] ? "" : writer, name);
