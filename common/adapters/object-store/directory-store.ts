import { createHash, randomUUID } from "node:crypto";
import { chmod, type FileHandle, mkdir, open, readdir, rename, rm, rmdir, stat } from "node:fs/promises";
import path from "node:path";
import { releaseBlock } from "../../base/memory-pool.ts";
import { assert } from "../../base/assert.ts";
import { isTidemarkError } from "../../base/errors.ts";
import { Semaphore } from "../../base/semaphore.ts";
import { type DirectorySettings, storeLocation } from "../../contract/object-store-settings.ts";
import {
  type ByteRange,
  isObjectKey,
  type ListedObject,
  type ObjectBody,
  type ObjectPage,
  type ObjectStore,
  ObjectStoreError,
  PAGE_OBJECTS_MAX,
} from "../../ports/object-store.ts";
import { isOutOfInodes } from "../file-system-space.ts";
import { nodeClock } from "../node-clock.ts";
import { type StoreCall, StoreCalls } from "./store-calls.ts";

/** Holds uploads in progress. No key has this name, because of the `~`. */
const UPLOADS = "~uploads";
/** An upload of this age was left behind by a crash. */
const ABANDONED_UPLOAD_MS = 60 * 60_000;
/** Half of libuv's threads: a store on a hanging network file system must leave threads for the broker's own disk. */
const SYSTEM_CALLS_MAX = 2;
const RENAME_ATTEMPTS = 5;
/** Objects contain records and SCRAM verifiers. */
const [FILE_MODE, DIRECTORY_MODE] = [0o600, 0o700];

const codeOf = (error: unknown): string | undefined => (error as NodeJS.ErrnoException | null)?.code;
const isMissing = (error: unknown): boolean => codeOf(error) === "ENOENT" || codeOf(error) === "ENOTDIR";

/** An object store in a directory, which several processes may share. Each object is a file: write, sync, rename. */
export class DirectoryStore implements ObjectStore {
  readonly location: string;
  readonly #root: string;
  readonly #calls: StoreCalls;
  readonly #threads = new Semaphore(SYSTEM_CALLS_MAX);
  /** The top-level directories whose mode this process has set. */
  readonly #restricted = new Set<string>();
  #sweptAtMs = Number.NEGATIVE_INFINITY;

  constructor(settings: DirectorySettings) {
    this.location = storeLocation(settings);
    this.#root = settings.path;
    this.#calls = new StoreCalls(nodeClock, this.location);
  }

  put(key: string, body: ObjectBody): Promise<void> {
    const target = this.#pathOf(key);
    return this.#run(async (call) => {
      const upload = path.join(await this.#uploadsDirectory(), randomUUID());
      try {
        await this.#withFile(upload, "wx", (file) => this.#write(file, body, call));
        call.signal.throwIfAborted();
        await this.#publish(upload, target);
        await this.#restrict([...this.#ancestors(path.dirname(target))].at(-1));
      } catch (error) {
        await this.#io(() => rm(upload, { force: true })).catch(() => undefined);
        throw error;
      }
    });
  }

  get(key: string, range?: ByteRange): Promise<Uint8Array | null> {
    const source = this.#pathOf(key);
    return this.#run(() => this.#unlessMissing(this.#withFile(source, "r", (file) => this.#read(file, range))));
  }

  list(prefix: string, { after = "" }: { readonly after?: string | undefined } = {}): Promise<ObjectPage> {
    return this.#run(async (call) => {
      const objects: ListedObject[] = [];
      for await (const key of this.#keysIn(prefix.slice(0, prefix.lastIndexOf("/") + 1), { prefix, after })) {
        if (objects.length === PAGE_OBJECTS_MAX) return { objects, isTruncated: true };
        const found = await this.#unlessMissing(this.#io(() => stat(this.#pathOf(key))));
        if (found !== null) objects.push({ key, sizeBytes: found.size, modifiedMs: Math.floor(found.mtimeMs) });
        call.onProgress();
      }
      return { objects, isTruncated: false };
    });
  }

  delete(keys: readonly string[]): Promise<void> {
    const files = keys.map((key) => this.#pathOf(key));
    return this.#run(async (call) => {
      await this.#io(() => stat(this.#root));
      for (const file of files) {
        await this.#io(() => rm(file, { force: true }));
        call.onProgress();
      }
      for (const directory of new Set(files.map((file) => path.dirname(file)))) await this.#prune(directory);
    });
  }

  close(): void {
    this.#calls.close();
  }

  #pathOf(key: string): string {
    assert(isObjectKey(key), "a key stays inside the store");
    return path.join(this.#root, key);
  }

  #io<T>(systemCall: () => Promise<T>): Promise<T> {
    return this.#threads.pass(systemCall);
  }

  #run<T>(work: (call: StoreCall) => Promise<T>): Promise<T> {
    return this.#calls.run(work).catch((error: unknown) => {
      throw this.#failureOf(error);
    });
  }

  #failureOf(error: unknown): unknown {
    const code = codeOf(error);
    if (isTidemarkError(error) || typeof code !== "string") return error;
    if (isMissing(error)) {
      return new ObjectStoreError("BucketNotFound", `${this.#root} is not a directory; create or mount it`);
    }
    if (["EACCES", "EPERM", "EROFS"].includes(code)) {
      return new ObjectStoreError("AccessDenied", `${this.#root} denies access (${code}); make it writable`);
    }
    if (code === "ENOSPC" || code === "EDQUOT") {
      const state = isOutOfInodes(this.#root) ? "has no free inodes" : "is full";
      return new ObjectStoreError(
        "QuotaExceeded",
        `${this.#root} ${state} (${code}); free space, or shorten retention`,
      );
    }
    return new ObjectStoreError("Unavailable", `${this.#root} failed with ${code}; check its disk`);
  }

  /** Null if the file is missing. A missing root is an error, because it says nothing about the object. */
  async #unlessMissing<T>(result: Promise<T>): Promise<T | null> {
    try {
      return await result;
    } catch (error) {
      if (!isMissing(error)) throw error;
      await this.#io(() => stat(`${this.#root}${path.sep}`));
      return null;
    }
  }

  async #withFile<T>(name: string, flags: string, use: (file: FileHandle) => Promise<T>): Promise<T> {
    const file = await this.#io(() => open(name, flags, FILE_MODE));
    try {
      return await use(file);
    } finally {
      await this.#io(() => file.close());
    }
  }

  async #write(file: FileHandle, body: ObjectBody, call: StoreCall): Promise<void> {
    const md5 = createHash("md5");
    for await (const chunk of body.chunks()) {
      call.signal.throwIfAborted();
      md5.update(chunk);
      for (let at = 0; at < chunk.length;) at += (await this.#io(() => file.write(chunk, at))).bytesWritten;
      releaseBlock(chunk);
      call.onProgress();
    }
    if (!md5.digest().equals(body.md5)) {
      throw new ObjectStoreError("Unavailable", `${this.location} rejected an upload that does not match its MD5`);
    }
    await this.#io(() => file.datasync());
  }

  async #read(file: FileHandle, range: ByteRange | undefined): Promise<Uint8Array> {
    const { position, sizeBytes } = range ?? { position: 0, sizeBytes: (await this.#io(() => file.stat())).size };
    const bytes = Buffer.allocUnsafeSlow(sizeBytes);
    let at = 0;
    while (at < sizeBytes) {
      const { bytesRead } = await this.#io(() => file.read(bytes, at, sizeBytes - at, position + at));
      if (bytesRead === 0) break;
      at += bytesRead;
    }
    return new Uint8Array(bytes.buffer, 0, at);
  }

  /** Creates it, but never the root: a store that is not mounted must not fill the disk below its mount point. */
  async #uploadsDirectory(): Promise<string> {
    const directory = path.join(this.#root, UPLOADS);
    await this.#io(() => mkdir(directory, DIRECTORY_MODE)).catch((error: unknown) => {
      if (codeOf(error) !== "EEXIST") throw error;
    });
    const nowMs = nodeClock.now();
    if (nowMs - this.#sweptAtMs < ABANDONED_UPLOAD_MS) return directory;
    this.#sweptAtMs = nowMs;
    for (const name of await this.#io(() => readdir(directory))) {
      const file = path.join(directory, name);
      const found = await this.#unlessMissing(this.#io(() => stat(file)));
      if (found !== null && nowMs - found.mtimeMs > ABANDONED_UPLOAD_MS)
        await this.#io(() => rm(file, { force: true }));
    }
    return directory;
  }

  async #publish(upload: string, target: string): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      try {
        await this.#io(() => mkdir(path.dirname(target), { recursive: true, mode: DIRECTORY_MODE }));
        await this.#io(() => rename(upload, target));
        break;
      } catch (error) {
        // A delete has removed the directory while it was empty.
        if (!isMissing(error) || attempt === RENAME_ATTEMPTS) throw error;
      }
    }
    // Another process may have created a parent directory and not synced it yet.
    for (const directory of [...this.#ancestors(path.dirname(target)), this.#root]) {
      await this.#unlessMissing(this.#withFile(directory, "r", (file) => this.#io(() => file.sync())));
    }
  }

  /** Version 0.2.0 left a cluster's objects readable by every user. Some mounts have no modes, and reject chmod. */
  async #restrict(directory: string | undefined): Promise<void> {
    if (directory === undefined || this.#restricted.has(directory)) return;
    this.#restricted.add(directory);
    await this.#io(() => chmod(directory, DIRECTORY_MODE)).catch(() => undefined);
  }

  /** `directory` and its parents below the root, deepest first. */
  *#ancestors(directory: string): Generator<string> {
    for (let next = directory; next.length > this.#root.length; next = path.dirname(next)) yield next;
  }

  async #prune(directory: string): Promise<void> {
    try {
      for (const empty of this.#ancestors(directory)) await this.#io(() => rmdir(empty));
    } catch {
      // The directory has other entries, or is already gone.
    }
  }

  /** In ascending order. `directory` is empty, or ends with a slash. */
  async *#keysIn(directory: string, wanted: { prefix: string; after: string }): AsyncGenerator<string> {
    const { prefix, after } = wanted;
    const read = this.#io(() => readdir(path.join(this.#root, directory), { withFileTypes: true }));
    const entries = ((await this.#unlessMissing(read)) ?? []).filter(({ name }) => isObjectKey(name));
    const keys = entries.map((entry) => `${directory}${entry.name}${entry.isDirectory() ? "/" : ""}`).sort();
    for (const key of keys) {
      if (!key.startsWith(prefix)) continue;
      if (key.endsWith("/")) {
        if (key > after || after.startsWith(key)) yield* this.#keysIn(key, wanted);
      } else if (key > after) yield key;
    }
  }
}
