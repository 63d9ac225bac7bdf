import { existsSync, readFileSync } from "node:fs";
import path from "node:path";
import { expect, test } from "@jest/globals";
import { root } from "../harness/root.ts";
import { corrected } from "./intended.ts";

test("every corrected result has an entry in the changelog and a test file", () => {
  const changelog = readFileSync(path.join(root, "CHANGELOG.md"), "utf8");
  const changes = /^### Before you upgrade\n([^]*?)^#{2,3} /m.exec(changelog)![1]!;
  const withoutLinks = changes.replaceAll(/\[(.+?)\]\(.+?\)/g, "$1");
  const titles = [...withoutLinks.matchAll(/^- \*\*(.+?)[.,;:]?\*\*/gm)].map(([, title]) => title);
  expect(titles).toEqual(corrected.map(({ title }) => title));
  expect(corrected.filter((one) => !existsSync(path.join(root, one.test)))).toEqual([]);
});
