import { readdirSync, readFileSync } from "node:fs";
import path from "node:path";
import { CHECKPOINTS_NAME, decodeCheckpoints } from "../../../broker/storage/directory/checkpoint-format.ts";
import type { WalMember } from "../../../broker/storage/directory/stored-wal.ts";
import { commitsIn, walFileIdOf, walFileName } from "../../../broker/storage/wal/commit-format.ts";
import type { Member } from "../member.ts";

/* What a broker's files show of its write-ahead log. */

export const walFileIdsOf = ({ options }: Member): string[] =>
  readdirSync(options.directory).flatMap((name) => walFileIdOf(name) ?? []);

export function walMembersOf({ options }: Member): WalMember[] {
  const { header } = decodeCheckpoints(readFileSync(path.join(options.directory, CHECKPOINTS_NAME)));
  return header?.wal?.files.flatMap(({ members }) => members) ?? [];
}

/** Whether a later commit has overwritten the first one. */
export const hasWrapped = (broker: Member): boolean =>
  walFileIdsOf(broker).some((fileId) => {
    const commits = commitsIn(readFileSync(path.join(broker.options.directory, walFileName(fileId))), fileId);
    return commits.length > 1 && commits.every(({ sequence }) => sequence !== 1);
  });

const timesLogged = ({ options }: Member, message: string): number =>
  readFileSync(options.logFile, "utf8").split(message).length - 1;

/** How often the broker has logged a replay in which no entry was torn or damaged. */
export const intactReplaysOf = (broker: Member): number => timesLogged(broker, "replayed the write-ahead log");

/** How often it has logged a replay that found more than a torn last commit. */
export const damagedReplaysOf = (broker: Member): number => timesLogged(broker, "write-ahead log is torn or damaged");
