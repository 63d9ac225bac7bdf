import { readFileSync } from "node:fs";
import { describe, expect, test } from "@jest/globals";
import { offset } from "#base/ids.ts";
import { putFile } from "../../../broker/storage/testing/file-damage.ts";
import { FOLDER, LogFixture } from "../../../broker/storage/testing/log-fixture.ts";
import { fixtureOf, STORE_WRITERS } from "./fixtures.ts";

type Directories = Record<string, Record<string, string>>;

describe.each(STORE_WRITERS)("written by %s", (writer) => {
  test.each([
    ["dropped", { localStart: 11, logEnd: 15, remoteEnd: 13, values: ["11", "12", "13", "14"] }],
    ["restarting", { localStart: 10, logEnd: 10, remoteEnd: 10, values: [] }],
  ])("the stored directory of a tiered log (%s) opens with both tiers", async (name, expected) => {
    const stored = JSON.parse(readFileSync(fixtureOf(writer, "tiered-log.json"), "utf8")) as Directories;
    const fixture = new LogFixture();
    await fixture.disk.makeFolder(FOLDER);
    for (const [file, content] of Object.entries(stored[name]!)) {
      await putFile(fixture.disk, file, Buffer.from(content, "base64"));
    }
    const log = await fixture.open();
    const { localStart, logEnd, remote } = log;
    const values = await fixture.values(localStart);
    expect({ localStart, logEnd, remoteEnd: remote?.endOffset, values }).toEqual(expected);
    expect([log.logStart, log.epochAt(offset(5)), log.producers.has(7), log.damage.ranges]).toEqual([2, 1, true, []]);
  });
});
