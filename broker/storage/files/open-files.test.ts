import { describe, expect, test } from "@jest/globals";
import { settle } from "#base/testing/fake-clock.ts";
import { missing, OpenFiles } from "./open-files.ts";
import { MemoryDisk } from "../testing/memory-disk.ts";

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

function world(logFilesMax: number) {
  const disk = new MemoryDisk();
  const room = { logFilesMax, onLess: (): void => undefined };
  const files = new OpenFiles(disk, room);
  const write = (path: string, text = path) =>
    files.use(path, { create: true }, (file) => file.write([bytes(text)], 0));
  return { disk, room, files, write };
}

describe("open files", () => {
  test("are never more than there is room for, whoever wants them at once", async () => {
    const { disk, files, write } = world(3);
    let mostOpen = 0;
    disk.onStep = () => (mostOpen = Math.max(mostOpen, disk.openCount));
    const names = Array.from({ length: 50 }, (_, index) => `f${index}`);
    await Promise.all([...names, ...names].map((name) => write(name)));
    expect(mostOpen).toBeLessThanOrEqual(3);
    expect(names.map((name) => new TextDecoder().decode(disk.contentOf(name)!))).toEqual(names);
    await files.closeAll();
    expect([disk.openCount, files.count]).toEqual([0, 0]);
  });

  test("become fewer when connections need the room", async () => {
    const { disk, room, write } = world(20);
    for (let index = 0; index < 20; index++) await write(`f${index}`);
    room.logFilesMax = 5;
    room.onLess();
    await settle();
    expect(disk.openCount).toBeLessThanOrEqual(5);
  });

  test("stay open while they are used again and again", async () => {
    const { files, write } = world(8);
    for (let index = 0; index < 100; index++) {
      await write("hot");
      await write(`f${index}`);
      expect(files.held("hot")).not.toBeNull();
    }
  });

  test("of producers stay open while a consumer reads through more segments than there is room for", async () => {
    const { files, write } = world(80);
    const named = (prefix: string, length: number) => Array.from({ length }, (_, index) => prefix + index);
    for (const path of named("old", 200)) await write(path);
    await files.closeAll();
    for (const path of named("active", 50)) await write(path);
    await files.closeAll();
    for (const path of named("active", 50)) {
      await files.useExisting(path, (file) => file.write([bytes(path)], 0), { isWrite: true });
    }
    for (const path of named("old", 200)) await files.useExisting(path, (file) => file.read(new Uint8Array(1), 0));
    expect(named("active", 50).filter((path) => files.held(path) === null)).toEqual([]);
  });

  test("are not put away while a write is in progress", async () => {
    const { disk, files, write } = world(8);
    await files.use("a", { create: true }, async () => undefined);
    await Promise.all([write("a"), files.putAway("a")]);
    expect([disk.openCount, files.held("a")?.isUnsynced]).toEqual([1, true]);
  });

  test("are synced before they are closed for others; a failure is told at once, and to who comes back", async () => {
    const { disk, files, write } = world(1);
    const failures: unknown[] = [];
    files.onFailure = (error) => failures.push(error);
    await write("a");
    disk.failNextSync = true;
    await write("b");
    expect(failures).toMatchObject([{ code: "DISK_FAILED" }]);
    await expect(write("a")).rejects.toMatchObject({ code: "DISK_FAILED" });
    // What is made anew there has nothing to do with it.
    await files.forget("a");
    await write("a");
  });

  test("are opened again by the next caller after a failed open", async () => {
    const { disk, write } = world(2);
    await disk.makeFolder("t");
    disk.refusedFolder = "t";
    await expect(write("t/a")).rejects.toMatchObject({ code: "FILE_REFUSED" });
    disk.refusedFolder = null;
    await write("t/a");
    expect(disk.contentOf("t/a")).toEqual(bytes("t/a"));
  });

  test("are made where one looks for them while another creates them", async () => {
    const { disk, files, write } = world(2);
    const looked = files.use("a", { create: false }, async () => "there");
    await Promise.all([looked, write("a")]);
    expect([await looked, disk.contentOf("a")]).toEqual([missing, bytes("a")]);
  });
});
