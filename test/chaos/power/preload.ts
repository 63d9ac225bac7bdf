/*
 * Loaded with --import into every thread of a broker. It replaces the boot id, and records fsyncs and truncations at
 * Node's file API, so that the run knows what is on disk without asking the broker.
 */
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { type DiskEvent, fileIdOf, MACHINE_VARIABLE, machineFiles } from "./machine.ts";

const files = machineFiles(process.env[MACHINE_VARIABLE]!);
const journal = fs.openSync(files.journal, "a");
const { fdatasync, fsync, ftruncate, ftruncateSync } = fs;
const { readFile } = fs.promises;

/** Call it before the operation, and the result after it: an fsync covers only what was written before it began. */
function recorder(kind: DiskEvent["kind"], descriptor: number, sizeBytes?: number): () => void {
  const stats = fs.fstatSync(descriptor, { bigint: true });
  const event: DiskEvent = { kind, fileId: fileIdOf(stats), sizeBytes: sizeBytes ?? Number(stats.size) };
  // The leading line feed ends a line that a killed process left incomplete.
  return () => void fs.writeSync(journal, `\n${JSON.stringify(event)}`);
}

/** The broker learns of a success only after it is in the journal. */
const recording =
  (record: () => void, done: fs.NoParamCallback): fs.NoParamCallback =>
  (error) => {
    if (error === null) record();
    done(error);
  };

const recordedSync =
  (sync: typeof fsync) =>
  (descriptor: number, done: fs.NoParamCallback): void =>
    sync(descriptor, recording(recorder("sync", descriptor), done));

Object.assign(fs, {
  fsync: recordedSync(fsync),
  fdatasync: recordedSync(fdatasync),
  ftruncate: (descriptor: number, sizeBytes: number, done: fs.NoParamCallback): void =>
    ftruncate(descriptor, sizeBytes, recording(recorder("truncate", descriptor, sizeBytes), done)),
  ftruncateSync: (descriptor: number, sizeBytes: number): void => {
    const record = recorder("truncate", descriptor, sizeBytes);
    ftruncateSync(descriptor, sizeBytes);
    record();
  },
});
Object.assign(fs.promises, {
  readFile: (...[file, options]: Parameters<typeof readFile>): ReturnType<typeof readFile> =>
    readFile(file === "/proc/sys/kernel/random/boot_id" ? files.bootId : file, options),
});
syncBuiltinESMExports();
