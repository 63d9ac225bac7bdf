import { describe, expect, test } from "@jest/globals";
import { brokerId, type Incarnation, type StorageId } from "#base/ids.ts";
import type { PartitionCheckpoint } from "../checkpoint-format.ts";
import { newState } from "../directory-record.ts";
import { CANARY_NAME, type Judgement, judgeDirectory } from "./judgement.ts";
import { previousRunOf } from "./opened-checkpoint.ts";
import { planDirectoryStart } from "./startup.ts";

type Expected = Record<string, unknown>;

const LAST = "last" as Incarnation;
const VERIFIED = { isVerified: true } as PartitionCheckpoint;

describe("the start of a data directory", () => {
  const owner = { clusterId: "c", brokerId: brokerId(0), storageId: "s" as StorageId };
  const host = { pageCache: "boot", directoryId: "inode" };
  const read = { owner, host, names: ["t-0", "t-1"], notOpenedText: "" };
  const crashed: Judgement = {
    ...judgeDirectory(new Map()),
    hasOlderVersionRun: false,
    state: { ...newState(owner), ...host, processes: [{ incarnation: LAST, hasPageCache: true }] },
    checkpoints: new Map([["t-0", VERIFIED]]),
  };
  const copied = { host: { ...host, directoryId: "other" } };
  const older = { hasOlderVersionRun: true };
  const withCache = (hasPageCache: boolean): Expected => ({ state: { processes: [{ hasPageCache }] } });

  test.each<[string, Partial<Judgement>, Partial<typeof read>, Expected]>([
    ["keeps the page cache on the same host", {}, {}, withCache(true)],
    ["loses the page cache in a reboot", {}, { host: { ...host, pageCache: "other" } }, withCache(false)],
    ["forgets the processes of a directory that was copied in use", {}, copied, { state: { processes: [] } }],
    ["accepts a copy of a stopped directory", { cleanStopOf: LAST }, copied, withCache(false)],
    ["forgets the processes before an older version", older, {}, { state: { processes: [{ incarnation: null }] } }],
    ["reads not-opened after an older version", older, { notOpenedText: "t-1\n" }, { state: { notOpened: ["t-1"] } }],
    ["trusts no log if not-opened is damaged", older, { notOpenedText: "\0" }, { state: { notOpened: read.names } }],
    ["notices a missing partition directory", {}, { names: ["t-1"] }, { missing: ["t-0"] }],
    ["finishes a deletion", {}, { names: ["t-0", "t-1.a-delete", CANARY_NAME] }, { obsolete: ["t-1.a-delete"] }],
  ])("%s", (_, found, change, expected) => {
    const plan = planDirectoryStart({ ...crashed, ...found }, { ...read, ...change });
    expect(plan).toMatchObject({ obsolete: [], missing: [], ...expected });
  });
});

describe("a clean shutdown", () => {
  const directory = { cleanStopOf: LAST, hasLostCheckpoints: true, hasPageCache: true, hasIoErrorMark: false };

  test.each<[string, boolean, PartitionCheckpoint | null, Expected]>([
    ["covers a log whose checkpoint has survived", true, VERIFIED, { isCleanStart: true, isUnchecked: false }],
    ["does not cover a log that was not open", false, VERIFIED, { isCleanStart: false, hasPageCache: false }],
    ["does not cover a log whose checkpoint is lost", true, null, { isCleanStart: false, isUnchecked: true }],
  ])("%s", (_, wasOpened, checkpoint, expected) => {
    expect(previousRunOf(directory, { wasOpened, checkpoint })).toMatchObject(expected);
  });
});
