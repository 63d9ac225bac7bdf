/*
 * Loaded with --import into every thread of a broker. It replaces the boot id, and records overwrites, fsyncs and
 * truncations at Node's file API, so that the run knows what is on disk without asking the broker. It covers the calls
 * that NodeDisk makes.
 */
import { randomUUID } from "node:crypto";
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import os from "node:os";
import { isMainThread } from "node:worker_threads";
import "./boot-id.ts";
import { type DiskEvent, fileIdOf, lineOf, PROCESS_START, packed } from "./disk-journal.ts";
import { MACHINE_VARIABLE, machineFiles } from "./machine.ts";

/** On this kernel a broker does not use `syncfs`, which bypasses Node's file API. */
const KERNEL_RELEASE = "5.4.0";

const files = machineFiles(process.env[MACHINE_VARIABLE]!);
const journal = fs.openSync(files.journal, "a");
const { fdatasync, fsync, ftruncate, ftruncateSync, open, openSync, writeSync, writev, writevSync } = fs;

/** The descriptors that were opened with O_DSYNC, or with O_SYNC, which includes it. */
const writingThrough = new Set<number>();
const thread = randomUUID().slice(0, 8);
let callCount = 0;

const record = (event: DiskEvent): void => void writeSync(journal, lineOf(event));
const isStalled = (): boolean => fs.existsSync(files.stall);

function newCall(descriptor: number): { fileId: string; call: string; sizeBytes: number } {
  const stats = fs.fstatSync(descriptor, { bigint: true });
  return { fileId: fileIdOf(stats), call: `${thread}-${++callCount}`, sizeBytes: Number(stats.size) };
}

function noteOpened(descriptor: number, flags: unknown): number {
  if (typeof flags === "number" && (flags & fs.constants.O_DSYNC) !== 0) writingThrough.add(descriptor);
  else writingThrough.delete(descriptor);
  return descriptor;
}

/** Call it before the write, and the result after it. A write without a position appends, or goes to a socket. */
function beginWrite(descriptor: number, position: unknown, lengthBytes: number): (writtenBytes: number) => number {
  if (typeof position !== "number") return (writtenBytes) => writtenBytes;
  const { fileId, call, sizeBytes } = newCall(descriptor);
  const previous = Buffer.alloc(Math.max(0, Math.min(lengthBytes, sizeBytes - position)));
  if (previous.length > 0) {
    fs.readSync(descriptor, previous, 0, previous.length, position);
    record({ kind: "overwriting", fileId, call, position, previous: packed(previous) });
  }
  return (writtenBytes) => {
    if (writingThrough.has(descriptor)) {
      record({ kind: "writtenThrough", fileId, position, end: position + writtenBytes });
    } else if (previous.length > 0) record({ kind: "overwritten", fileId, call });
    return writtenBytes;
  };
}

const lengthOf = (chunks: readonly Uint8Array[]): number => chunks.reduce((sum, { length }) => sum + length, 0);

/** The broker learns of a success only after it is in the journal. */
const recording =
  (event: DiskEvent, done: fs.NoParamCallback): fs.NoParamCallback =>
  (error) => {
    if (error === null) record(event);
    done(error);
  };

const recordedSync =
  (sync: typeof fsync) =>
  (descriptor: number, done: fs.NoParamCallback): void => {
    if (isStalled()) return;
    const { fileId, call, sizeBytes } = newCall(descriptor);
    record({ kind: "syncing", fileId, call });
    sync(descriptor, recording({ kind: "synced", fileId, call, sizeBytes }, done));
  };

const truncation = (descriptor: number, sizeBytes: number): DiskEvent => ({
  kind: "truncated",
  fileId: newCall(descriptor).fileId,
  sizeBytes,
});

type Done = (error: Error | null, result: number) => void;

Object.assign(fs, {
  open: (...args: unknown[]): void => {
    const done = args.pop() as Done;
    const opened: Done = (error, descriptor) => done(error, error ? descriptor : noteOpened(descriptor, args[1]));
    Reflect.apply(open, fs, [...args, opened]);
  },
  openSync: (...args: Parameters<typeof openSync>): number => noteOpened(openSync(...args), args[1]),
  writeSync: (descriptor: number, ...args: [content: unknown, offset?: number, length?: number, at?: number]): number =>
    beginWrite(descriptor, args[3], args[2] ?? 0)(Reflect.apply(writeSync, fs, [descriptor, ...args]) as number),
  writevSync: (descriptor: number, chunks: Uint8Array[], position?: number): number =>
    beginWrite(descriptor, position, lengthOf(chunks))(writevSync(descriptor, chunks, position)),
  writev: (descriptor: number, chunks: Uint8Array[], position: number, done: Done): void => {
    if (writingThrough.has(descriptor) && isStalled()) return;
    const end = beginWrite(descriptor, position, lengthOf(chunks));
    writev(descriptor, chunks, position, (error, count) => done(error, error ? count : end(count)));
  },
  fsync: recordedSync(fsync),
  fdatasync: recordedSync(fdatasync),
  ftruncate: (descriptor: number, sizeBytes: number, done: fs.NoParamCallback): void =>
    ftruncate(descriptor, sizeBytes, recording(truncation(descriptor, sizeBytes), done)),
  ftruncateSync: (descriptor: number, sizeBytes: number): void => {
    ftruncateSync(descriptor, sizeBytes);
    record(truncation(descriptor, sizeBytes));
  },
});
Object.assign(os, { release: () => KERNEL_RELEASE });
syncBuiltinESMExports();
if (isMainThread) writeSync(journal, `\n${PROCESS_START}`);
