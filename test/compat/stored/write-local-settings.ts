import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { LiveSite } from "../../harness/live-site.ts";

/*
 * Writes local-settings.json: the files in which `tidemark up` stores a Cluster's settings, by their paths in the data
 * directory. Run it in a checkout of the release. An argument names a subdirectory to write it to.
 */

const FILES = ["identity.json", "run/controller.json", "run/broker-0.json", "run/broker-1.json"];
const site = new LiveSite();
try {
  await site.stop(await site.started("-f", path.join(import.meta.dirname, "local-settings.yaml"), "--http-port", "0"));
  const files = Object.fromEntries(FILES.map((name) => [name, readFileSync(path.join(site.folder, name), "utf8")]));
  const target = path.join(import.meta.dirname, process.argv[2] ?? "", "local-settings.json");
  writeFileSync(target, `${JSON.stringify(files, null, 2)}\n`);
} finally {
  await site.dispose();
}
