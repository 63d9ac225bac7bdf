import { writeFileSync } from "node:fs";
import path from "node:path";
import { brokerId } from "#base/ids.ts";
import { replaceFile } from "#ports/disk.ts";
import { MetadataImage } from "../../../broker/control/metadata-image.ts";
import { JOURNAL_FILE, MetadataJournal } from "../../../broker/control/metadata-journal.ts";
import { encodeMetadataJson, JSON_FILE } from "../../../broker/control/metadata-json.ts";
import { MemoryDisk } from "../../../broker/storage/testing/memory-disk.ts";
import { rowsOf } from "../../../controller/machine/apply.ts";
import { decide } from "../../../controller/machine/decide.ts";
import type { Event } from "../../../controller/machine/events.ts";
import type { State } from "../../../controller/machine/state.ts";
import { registrationOf } from "../../../controller/machine/testing/registration.ts";
import { STORED_DEMOTIONS } from "./demotions.ts";
import { writeMetadataFixture } from "./metadata-fixture.ts";

/*
 * Writes demotions.json, the controller's metadata with an automatic and a requested demotion, and
 * demotions-copy.json, both files of a broker's copy of that metadata.
 */

const [automatic, requested] = STORED_DEMOTIONS;
const registrations = [1, 2, 3].map((id) => registrationOf(id, { clusterId: "c" }));
const events: Event[] = [
  ...registrations.map((registration): Event => ({ kind: "brokerRegistered", registration })),
  { kind: "brokerDegraded", broker: brokerId(1), demotion: automatic },
  {
    kind: "demotionRequested",
    request: { kind: "demoteBroker", broker: brokerId(2), isDemoted: true, isForced: true, isManaged: true },
    nowMs: requested.sinceMs,
  },
];
const commits = events.map((event) => (state: State) => decide(state, event).commits.flat());
const { brokers, version } = await writeMetadataFixture("demotions.json", commits);

const image = new MetadataImage();
const rows = rowsOf([...brokers.values()].map((broker) => ({ kind: "broker", broker })));
image.applySnapshot({ ...rows, healsByDefault: true }, version);
const disk = new MemoryDisk();
await new MetadataJournal(disk).begin(image.asUpdate());
await replaceFile(disk, JSON_FILE, encodeMetadataJson(image.asUpdate()));
const base64Of = (name: string): string => Buffer.from(disk.contentOf(name)!).toString("base64");
const files = { [JSON_FILE]: base64Of(JSON_FILE), [JOURNAL_FILE]: base64Of(JOURNAL_FILE) };
writeFileSync(path.join(import.meta.dirname, "demotions-copy.json"), `${JSON.stringify(files)}\n`);
