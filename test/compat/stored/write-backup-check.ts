import { writeMetadataFixture } from "./metadata-fixture.ts";

/* Writes backup-check.json: the metadata of a new cluster that checks its object store for a backup of its name. */

const backupCheck = { name: "shop", namespace: "apps", ignored: "source" };
await writeMetadataFixture("backup-check.json", [
  () => [{ kind: "restore", row: { phase: "resolving", backupCheck, successorCheck: backupCheck } }],
]);
