import { writeFileSync } from "node:fs";
import path from "node:path";
import { offset } from "#base/ids.ts";
import { REMOTE_RESTART_NAME } from "../../../broker/storage/files/file-names.ts";
import { copyDirectory } from "../../../broker/storage/testing/file-damage.ts";
import { FOLDER, LogFixture } from "../../../broker/storage/testing/log-fixture.ts";
import { TIERING, uploadedOf } from "../../../broker/storage/testing/remote-states.ts";

/*
 * Writes tiered-log.json: the partition directory of a tiered log, and that of a replica which was killed while it
 * restarted at the first one's local log start. Run it in a checkout of the version whose files they are to be.
 */

async function filesOf({ disk }: LogFixture): Promise<Record<string, string>> {
  const files = [...(await copyDirectory(disk))];
  return Object.fromEntries(files.map(([name, content]) => [name, Buffer.from(content).toString("base64")]));
}

const leader = new LogFixture({ segmentBytes: 400, tiering: TIERING });
const log = await leader.open();
leader.append(["0"], { producer: { id: 7, epoch: 0, baseSequence: 0 } });
for (let at = 1; at < 15; at++) leader.append([String(at)], { epoch: Math.floor(at / 4) });
await log.flush();
log.advanceLogStart(offset(2));
await log.setRemote(uploadedOf(log, 13, { startOffset: offset(2) }));
await log.dropLocalBelow(offset(11));
const point = await log.localRestartPoint();
await log.close();

const follower = new LogFixture({ tiering: TIERING });
await follower.open();
follower.disk.onStep = () => {
  if (follower.disk.contentOf(`${FOLDER}/${REMOTE_RESTART_NAME}`) !== null) throw new Error("killed");
};
await follower.log.restartAt(point!).catch(() => undefined); // the kill is wanted

const kept = { dropped: await filesOf(leader), restarting: await filesOf(follower) };
writeFileSync(path.join(import.meta.dirname, "tiered-log.json"), `${JSON.stringify(kept)}\n`);
