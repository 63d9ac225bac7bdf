import path from "node:path";
import { Site } from "../../../cli/up/testing/site.ts";
import { archive } from "./archive.ts";
import { Packer, TOPIC } from "./sharing.ts";

/*
 * Writes sharing.tar.gz, the data folder of a broker that was killed while it kept what a share group has done. Run it
 * in a checkout of the version whose files they are to be.
 */

const HERE = import.meta.dirname;
const site = new Site();
try {
  const up = site.up("-f", path.join(HERE, "sharing.yaml"));
  await up.ready();
  const at = ["--data", site.folder];
  await site.run(["topics", "create", TOPIC, "--partitions", "1", ...at]).exit();
  const packer = new Packer(site.clusterFile().brokers[0]!.kafka);
  await packer.findCoordinator();
  await packer.begin(1);
  await site.run(["produce", TOPIC, ...at], "a\nb\nc\nd\ne\n").exit();
  await packer.pack((offset) => offset === 1 || offset === 3);
  packer.close();
  site.signal(0, "SIGKILL");
  await site.stop(up);
  archive(site, "sharing.tar.gz", { keepsToken: true });
} finally {
  await site.dispose();
}
