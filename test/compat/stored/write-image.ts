import { NodeDisk } from "#adapters/node-disk.ts";
import { MetadataJournal } from "../../../broker/control/metadata-journal.ts";
import { storedUpdates } from "./image.ts";

/* Writes metadata.journal, a broker's large image. Run it in a checkout of the version whose file it is to be. */

const [snapshot, ...later] = storedUpdates();
const journal = new MetadataJournal(new NodeDisk(import.meta.dirname));
await journal.begin(snapshot!);
await journal.append(later);
