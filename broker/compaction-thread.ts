import { idleCpuProbe } from "#adapters/idle-cpu.ts";
import { nodeClock } from "#adapters/node-clock.ts";
import { NodeDisk } from "#adapters/node-disk.ts";
import { serveCompactor } from "#adapters/thread-compactor.ts";
import { SegmentCleaner } from "./storage/compaction/segment-cleaner.ts";

/*
 * The thread that compacts a broker's logs. It reads closed segments and writes `.cleaned` files beside them, and
 * nothing else. The broker's main thread puts the new files into the log.
 */
serveCompactor(
  (dataFolder) => new SegmentCleaner(new NodeDisk(dataFolder, { isBlocking: true }), nodeClock, idleCpuProbe()),
);
