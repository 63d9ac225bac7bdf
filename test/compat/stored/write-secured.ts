import { writeFileSync } from "node:fs";
import path from "node:path";
import { nodeClock } from "#adapters/node-clock.ts";
import { openFolder } from "#adapters/node-disk.ts";
import { silent } from "#base/logging.ts";
import type { Run } from "#testing/tidemark.ts";
import type { Change } from "../../../controller/machine/changes.ts";
import { type State, stateOf, storedOf } from "../../../controller/machine/state.ts";
import { FileStore } from "../../../controller/store/file-store.ts";
import { Site } from "../../../cli/up/testing/site.ts";
import { ShardStore } from "../../../operator/adapters/kubernetes/shard-store.ts";
import { after, commitOf, emptyState, takeoverOf } from "../../../operator/adapters/kubernetes/testing/commits.ts";
import { FakeApi, FakeShardObjects } from "../../../operator/adapters/kubernetes/testing/fake-shard-objects.ts";
import { accessOf, PASSWORD } from "./access.ts";
import { archive } from "./archive.ts";
import { snapshotController } from "./snapshot-controller.ts";

/*
 * Writes secured.tar.gz, a data folder with a snapshot in format 2 and a journal in format 3, and the same users, ACLs
 * and quotas as MetadataShards. Run it in a checkout of the version whose files they are to be.
 */

const HERE = import.meta.dirname;
const site = new Site();

async function start(): Promise<Run> {
  const up = site.up("-f", path.join(HERE, "secured.yaml"));
  await up.ready();
  return up;
}

async function stateInFolder(): Promise<State> {
  const folder = await openFolder(path.join(site.folder, "controller"));
  const store = new FileStore({ disk: folder.disk, clock: nodeClock, logger: silent }, {});
  const { state, version } = await store.load();
  await store.close();
  await folder.release();
  return stateOf(state, version, {});
}

/** The objects of a Cluster with these users, ACLs and quotas. */
async function shardsOf(state: State): Promise<readonly unknown[]> {
  const api = new FakeApi();
  const options = { cluster: "log", labels: { "tidemark.dev/cluster": "log" } };
  const store = new ShardStore({ objects: new FakeShardObjects(api), clock: nodeClock, logger: silent }, options);
  await store.load();
  const { security, quotas } = storedOf(state);
  if (security === undefined || quotas === undefined) throw new Error("there are no users or no quotas");
  const changes: Change[] = [
    { kind: "security", rows: security },
    { kind: "quotas", rows: quotas },
  ];
  let written = emptyState();
  for (const write of [takeoverOf(written, "w"), ...changes]) {
    const commit = "kind" in write ? commitOf(written, "w", [write]) : write;
    const outcome = await store.commit(commit);
    if (outcome !== "committed") throw new Error(`a commit ended as ${JSON.stringify(outcome)}`);
    written = after(written, commit);
  }
  return [...api.objects.values()];
}

try {
  let up = await start();
  await site.command(["topics", "create", "orders"]);
  await site.command(["topics", "create", "wages"]);
  await site.command(["users", "create", "alice", "--password-file", "-"], `${PASSWORD}\n`);
  await site.command(["acls", "add", "alice", "read", "--topic", "orders"]);
  await site.command(["acls", "add", "*", "describe", "--topic", "w", "--prefix", "--deny", "--host", "10.0.0.0/8"]);
  await site.stop(up);
  await snapshotController(site.folder);

  up = await start();
  await site.command(["quotas", "set", "--user", "alice", "producer_byte_rate=1000000", "request_percentage=12.5"]);
  await site.command(["quotas", "set", "--user", "*", "--client-id", "batch", "consumer_byte_rate=5000"]);
  const access = await accessOf(site);
  await site.stop(up);
  archive(site, "secured.tar.gz", { keepsToken: true });
  const shards = await shardsOf(await stateInFolder());
  writeFileSync(path.join(HERE, "secured.json"), `${JSON.stringify({ access, shards })}\n`);
} finally {
  await site.dispose();
}
