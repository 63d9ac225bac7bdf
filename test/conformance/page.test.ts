import { readFileSync } from "node:fs";
import { describe, expect, test } from "@jest/globals";
import type { Cell } from "../harness/clients/cell.ts";
import type { Client } from "./client.ts";
import type { Feature } from "./features/feature.ts";
import { lostSince, page, partOf, withTieringPart, worksIn } from "./page.ts";

const feature = (name: string): Feature => ({ name, what: `what ${name} is.`, run: async () => undefined });
const shared = [feature("none"), feature("gzip")];
const client = (name: string, features: readonly Feature[]): Client => ({
  name,
  language: "C",
  features,
  install: async () => ({ ok: false, reason: "" }),
  lacks: {},
  login: "SCRAM-SHA-512",
});
const clients = [client("one", shared), client("two", shared), client("tools", [feature("topics")])];
const works = (name: string, of: string): Cell => ({ client: name, feature: of, outcome: "works", why: "" });
const cells: readonly Cell[] = [
  works("one", "none"),
  { client: "one", feature: "gzip", outcome: "absent", why: "it has none" },
  { client: "two", feature: "none", outcome: "notRun", why: "no compiler" },
  { client: "two", feature: "gzip", outcome: "notRun", why: "no compiler" },
  works("tools", "topics"),
];
const versions = new Map([
  ["one", "1.0"],
  ["tools", "3.0"],
]);
const text = page({ clients, versions, cells }, { committed: "", isSecure: false });

describe("the page of compatibility", () => {
  test("has a table for clients that are asked the same", () => {
    expect(text).toContain("| feature | one | two |\n| --- | --- | --- |\n| none | works | not run |\n");
    expect(text).toContain("| gzip | – | not run |\n");
    expect(text).toContain("| feature | tools |\n| --- | --- |\n| topics | works |\n");
    expect(text).toContain("2 of 4 applicable tests pass");
  });

  test("says once why something does not work, and what it is the reason of", () => {
    expect(text).toContain("- two, not run: no compiler (none, gzip)\n");
    expect(text).toContain("- one: it has none (gzip)\n");
    expect(text).toContain("| two | C | not available |\n");
  });

  test("is read again as it was written", () => {
    expect(worksIn(text)).toEqual(new Set(["one: none", "tools: topics"]));
    expect(worksIn("")).toEqual(new Set());
  });

  test("only grows: what worked in it and does not any more is lost, whatever the reason", () => {
    expect(lostSince(text, cells)).toEqual([]);
    const others = cells.filter(({ client: name }) => name !== "tools");
    expect(lostSince(text, [...others, { ...works("tools", "topics"), outcome: "failed", why: "x" }])).toEqual([
      "tools: topics",
    ]);
    expect(lostSince(text, [...others, { ...works("tools", "topics"), outcome: "notRun", why: "x" }])).toHaveLength(1);
    expect(lostSince(text, others)).toHaveLength(1);
    expect(lostSince(text, [...cells, works("one", "gzip")])).toEqual([]);
  });

  test("has a part about clients that log in, and each run writes its own", () => {
    const acls = { ...feature("acls"), what: "who may." };
    const rights = [{ topics: ["state.*"], allow: ["Create"] }];
    const tools = { ...client("tools", [...(clients[2]?.features ?? []), acls]), rights };
    const secured = { clients: [clients[0]!, tools], versions, cells: [works("one", "none"), works("tools", "acls")] };
    const both = page(secured, { committed: text, isSecure: true });
    expect(both.startsWith(text)).toBe(true);
    const part = partOf(both, { isSecure: true });
    expect(part).toContain("| one | SCRAM-SHA-512 |  |\n| tools | SCRAM-SHA-512 | Create for topics `state.*` |\n");
    expect(part).toContain("All 2 applicable tests pass");
    expect(part).toContain("- **acls**: who may.\n");
    expect(part).not.toContain("- **topics**");
    expect(worksIn(part)).toEqual(new Set(["one: none", "tools: acls"]));
    expect(page({ clients, versions, cells }, { committed: both, isSecure: false })).toBe(both);
    expect(page(secured, { committed: both, isSecure: true })).toBe(both);
    expect(partOf(text, { isSecure: true })).toBe("");
  });

  test("keeps its part about tiered storage last when another part is written", () => {
    const committed = withTieringPart(withTieringPart(text, "old\n"), "new\n");
    expect(committed).toBe(`${text}\n## Tiered storage\nnew\n`);
    expect(page({ clients, versions, cells }, { committed, isSecure: false })).toBe(committed);
    expect(page({ clients, versions, cells }, { committed, isSecure: true })).toMatch(/With TLS.*storage\nnew\n$/s);
  });

  test("that is committed says what works", () => {
    expect(worksIn(readFileSync("test/conformance/results.md", "utf8")).size).toBeGreaterThan(50);
  });
});
