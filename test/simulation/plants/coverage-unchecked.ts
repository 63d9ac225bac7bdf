import { selectEntries as original } from "../../../broker/backup/points/point-entries.ts";

export * from "../../../broker/backup/points/point-entries.ts";

export const selectEntries: typeof original = (rows, sources) => {
  const { partitions, failures } = original(rows, sources);
  return { partitions, failures: partitions.length === rows.length && !failures.some(hasSilentLeader) ? [] : failures };

  function hasSilentLeader({ topicId, partition }: (typeof failures)[number]): boolean {
    const leader = rows.find((row) => row.topicId === topicId && row.partition === partition)?.leader;
    return leader !== undefined && leader >= 0 && !sources.responses.has(leader);
  }
};
