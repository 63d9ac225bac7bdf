import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, mkdtemp, rm, stat, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, jest, test } from "@jest/globals";
import { type DiskFile, replaceFile } from "../ports/disk.ts";
import { hostIdentity } from "./host-identity.ts";
import { NodeDisk, openFolder } from "./node-disk.ts";

let root = "";
let disk = new NodeDisk("");

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), "tidemark-disk-"));
  disk = new NodeDisk(root);
});
afterEach(() => rm(root, { recursive: true }));

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const contentOf = async (path: string): Promise<string | null> => {
  const content = await disk.readFile(path);
  return content === null ? null : new TextDecoder().decode(content);
};

async function create(path: string): Promise<DiskFile> {
  const file = await disk.open(path, { create: true });
  if (file === null) throw new Error("open with create never answers null");
  return file;
}

describe("a file", () => {
  test("takes any number of parts at a position, at once or later, and knows its size", async () => {
    const file = await create("f");
    await file.write([bytes("ab"), bytes(""), bytes("cd")], 0);
    await file.write(
      Array.from({ length: 2500 }, () => bytes("x")),
      4,
    );
    expect(file.sizeBytes).toBe(2504);
    // For a while after a slow write, `writeNow` declines.
    const now = jest.spyOn(performance, "now").mockReturnValue(1e9);
    const isTaken = file.writeNow?.([bytes("YZ"), bytes("!")], 2);
    now.mockRestore();
    expect(isTaken).toBe(true);
    expect(file.sizeBytes).toBe(2504);
    await file.truncate(6);
    await file.sync();
    expect([file.sizeBytes, await contentOf("f")]).toEqual([6, "abYZ!x"]);
    await file.close();
  });

  test("takes nothing at once after a slow write to its disk, while another disk's file does", async () => {
    const [file, other] = [await create("f"), await new NodeDisk(root).open("g", { create: true })];
    const now = jest.spyOn(performance, "now").mockReturnValueOnce(0).mockReturnValue(10);
    const taken = [file, file, other].map((one) => one?.writeNow?.([bytes("a")], 0));
    now.mockRestore();
    expect(taken).toEqual([true, false, true]);
    await Promise.all([file.close(), other?.close()]);
  });

  test("has a small first write at once, but leaves an overwrite to the thread pool", async () => {
    const file = await create("f");
    const first = file.write([bytes("ab")], 0);
    expect(file.sizeBytes).toBe(2);
    await first;
    const second = file.write([bytes("abc")], 0);
    expect(file.sizeBytes).toBe(2);
    await second;
    await file.close();
  });

  test("is not written in the event loop during a read that bypasses the page cache", async () => {
    const file = await create("f");
    const reading = file.readUncached?.(new Uint8Array(4096), 0);
    expect(file.writeNow?.([bytes("a")], 0)).toBe(false);
    await reading;
    expect(file.writeNow?.([bytes("a")], 0)).toBe(true);
    await file.close();
  });

  test("reads what is there and says how much", async () => {
    const file = await create("f");
    await file.write([bytes("0123456789")], 0);
    const target = new Uint8Array(8);
    expect(await file.read(target, 6)).toBe(4);
    expect(new TextDecoder().decode(target.subarray(0, 4))).toBe("6789");
    expect(await file.read(target, 10)).toBe(0);
    await file.close();
  });

  test("cannot be created in a folder that is gone", async () => {
    await expect(disk.open("gone/f", { create: true })).rejects.toMatchObject({ code: "DISK_FAILED" });
    expect(await disk.open("gone/f")).toBeNull();
  });

  test("on a full disk rejects as DISK_FULL, at once and later", async () => {
    await symlink("/dev/full", join(root, "full"));
    const file = await create("full");
    await expect(file.write([bytes("a")], 0)).rejects.toMatchObject({ code: "DISK_FULL" });
    expect(() => file.writeNow?.([bytes("a")], 0)).toThrow(expect.objectContaining({ code: "DISK_FULL" }));
    await file.close();
  });
});

describe("a folder", () => {
  test("lists, renames, removes and syncs; what is missing is no error", async () => {
    await disk.makeFolder("a/b");
    await (await create("a/b/2")).close();
    await (await create("a/b/1")).close();
    expect(await disk.list("a/b")).toEqual(["1", "2"]);
    await disk.rename("a/b/1", "a/b/3");
    await disk.syncFolder("a/b");
    await disk.remove("a/b/2");
    await disk.remove("a/b/2");
    expect([await disk.list("a/b"), await disk.list("none"), await disk.open("none"), await contentOf("none")]).toEqual(
      [["3"], [], null, null],
    );
    await disk.remove("a");
    expect(await disk.list("")).toEqual([]);
  });

  test("is removed without what its symbolic links point to", async () => {
    await disk.makeFolder("a");
    await disk.makeFolder("kept");
    await writeFile(join(root, "kept/f"), "x");
    await symlink(join(root, "kept"), join(root, "a/link"));
    await disk.remove("a");
    expect([await disk.list(""), await contentOf("kept/f")]).toEqual([["kept"], "x"]);
  });

  test("that cannot be used rejects in one line, as the disk's failure or as the path's", async () => {
    await (await create("file")).close();
    await expect(disk.open("file/below", { create: true })).rejects.toMatchObject({ code: "FILE_REFUSED" });
    await expect(disk.rename("none", "other")).rejects.toMatchObject({ code: "DISK_FAILED" });
    await expect(disk.syncFolder("none")).rejects.toMatchObject({ code: "DISK_FAILED" });
    await expect(openFolder(join(root, "file"))).rejects.toMatchObject({ code: "FILE_REFUSED" });
  });
});

test("a disk waits for files that others have open, and takes their number for no failure of its own", async () => {
  const program = `import { closeSync, openSync } from "node:fs";
    import { NodeDisk } from ${JSON.stringify(join(import.meta.dirname, "node-disk.ts"))};
    const open = [];
    const shortages = [];
    const disk = new NodeDisk(process.argv[1], { onShortage(code) {
      shortages.push(code);
      for (const one of open.splice(0)) closeSync(one);
    } });
    const file = await disk.open("f", { create: true });
    const look = async (work) => {
      try { for (;;) open.push(openSync("/dev/null")); } catch {}
      await work();
    };
    await look(() => disk.list(""));
    await look(async () => (await disk.open("g", { create: true })).close());
    await look(() => disk.readFile("f"));
    await look(() => disk.syncFolder(""));
    await file.close();
    process.stdout.write(shortages.join());`;
  const command = 'ulimit -n 64 && exec "$0" --input-type=module --eval "$1" "$2"';
  const child = spawn("sh", ["-c", command, process.execPath, program, root], { stdio: ["ignore", "pipe", "inherit"] });
  const said = await child.stdout.toArray();
  expect(Buffer.concat(said).toString()).toBe("EMFILE,EMFILE,EMFILE,EMFILE");
});

describe("a folder's lock", () => {
  const held = `import { openFolder } from ${JSON.stringify(join(import.meta.dirname, "node-disk.ts"))};
    await openFolder(process.argv[1]);
    process.stdout.write("held\\n");
    setInterval(() => {}, 1000);`;

  /** A process that holds the folder. */
  async function holder(): Promise<ChildProcess> {
    const child = spawn(process.execPath, ["--input-type=module", "--eval", held, root], {
      stdio: ["ignore", "pipe", "inherit"],
    });
    await once(child.stdout!, "data");
    return child;
  }

  test("keeps everybody else out until it is released", async () => {
    const folder = await openFolder(root);
    await expect(openFolder(root)).rejects.toMatchObject({ code: "FOLDER_IN_USE" });
    await folder.release();
    await (await openFolder(root)).release();
  });

  test("is held by a stopped process, and ends with a killed one", async () => {
    const child = await holder();
    child.kill("SIGSTOP");
    await expect(openFolder(root)).rejects.toMatchObject({ code: "FOLDER_IN_USE" });
    child.kill("SIGKILL");
    await once(child, "exit");
    await (await openFolder(root)).release();
  });
});

test("the machine's identity is the same for two folders of one mount, at every call", async () => {
  await disk.makeFolder("below");
  const identity = await hostIdentity(root);
  expect(await hostIdentity(root)).toEqual(identity);
  expect({ ...(await hostIdentity(join(root, "below"))), directoryId: identity.directoryId }).toEqual(identity);
  expect(identity.bootId.length).toBeGreaterThan(10);
  expect(identity.device).toMatch(/^\d+$/);
});

test("new directories are closed to other users, and the group keeps what the umask allows", async () => {
  await mkdir(join(root, "usual"));
  const folder = await openFolder(join(root, "data"));
  await folder.disk.makeFolder("a/b");
  const modeOf = async (name: string): Promise<number> => (await stat(join(root, name))).mode & 0o777;
  const expected = (await modeOf("usual")) & 0o770;
  expect(await Promise.all(["data", "data/a", "data/a/b"].map(modeOf))).toEqual([expected, expected, expected]);
  await folder.release();
});

test("only the owner reads files with secrets, those included that were there before", async () => {
  await writeFile(join(root, "old"), "x", { mode: 0o644 });
  const folder = await openFolder(root, { secretFiles: ["old", "new", "none"] });
  await replaceFile(folder.disk, "new", bytes("x"));
  await replaceFile(folder.disk, "other", bytes("x"));
  const modes = await Promise.all(["old", "new", "other"].map(async (name) => (await stat(join(root, name))).mode));
  expect(modes.map((mode) => mode & 0o777)).toEqual([0o600, 0o600, 0o640]);
  await folder.release();
});
