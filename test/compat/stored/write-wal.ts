import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import path from "node:path";
import { gzipSync } from "node:zlib";
import { WalDirectory } from "../../../broker/log-manager/testing/wal-directory.ts";

/*
 * Writes wal.json: a data directory after a power loss. Its write-ahead log has wrapped, and has live entries of two
 * logs, and an ended entry with a record that was truncated. Each file is compressed with gzip, in base64.
 */

const directory = await (await new WalDirectory().start()).useWal();
for (let count = 0; count < 20; count++) await directory.append(count % 2, `earlier-${count}`);
await directory.useWal();
const truncated = directory.logs[1]!;
const keptEnd = truncated.logEnd;
await directory.append(1, "truncated");
await directory.run(truncated.truncateTo(keptEnd));
await directory.useWal();
for (const partition of [0, 1]) await directory.append(partition, `last-${partition}`);
assert(directory.logs.every(({ syncedEnd, logEnd }) => syncedEnd < logEnd));
const logEnds = directory.logs.map(({ logEnd }) => logEnd);

const { disk } = directory;
disk.crash({ losesPageCache: true });
const folders = ["orders-0", "orders-1"];
const names = (await disk.list("")).filter((name) => !folders.includes(name));
for (const folder of folders) names.push(...(await disk.list(folder)).map((name) => `${folder}/${name}`));
const files = Object.fromEntries(names.map((name) => [name, gzipSync(disk.contentOf(name)!).toString("base64")]));
writeFileSync(path.join(import.meta.dirname, "wal.json"), `${JSON.stringify({ logEnds, files }, null, 2)}\n`);
