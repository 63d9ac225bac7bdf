import assert from "node:assert/strict";
import { customResource } from "../../../harness/custom-resource.ts";
import { until } from "../../../harness/kubernetes/shell.ts";
import type { Context } from "../context.ts";
import { SECOND_CLASS } from "../infrastructure/switches.ts";
import { LIGHT } from "../load.ts";
import { keepingRedundancy, whileWriting, ZONE_LABEL } from "../redundancy.ts";
import { claimsOf, countDeletions, killOperator, PATIENTLY, reported } from "../volumes.ts";

export const name = "change the StorageClass and halve the size, without a spare node";

const cluster = { namespace: "new-class", name: "three" };
const spec = { replicas: 3, security: "Open", storage: { size: "2Gi" }, rack: { topologyKey: ZONE_LABEL } };
const TOPIC = "orders";
const PARTITIONS = 3;
const UNREPLICATED = { partitions: PARTITIONS, replicationFactor: 1, config: {} };

async function replace(context: Context): Promise<void> {
  const change = (storage: object): Promise<string> =>
    context.patch(`cluster/${cluster.name}`, cluster.namespace, { spec: { storage } });
  const deleted = await countDeletions(context, cluster);
  await assert.rejects(change({ storageClass: SECOND_CLASS }), /storageClass/);

  await change({ replaceOutdatedVolumes: true, storageClass: "misspelled", size: "1Gi" });
  await reported(context, cluster, { type: "Stalled", says: /misspelled/ });
  assert.equal(await deleted(), 0, "a PVC was deleted although the new class does not exist");

  await change({ storageClass: SECOND_CLASS });
  await reported(context, cluster, { type: "Progressing", reason: "ReplacingVolumes" });
  for (let count = 1; count <= spec.replicas; count++) {
    await until(`${count} old PVCs are deleted`, async () => (await deleted()) >= count, PATIENTLY);
    if (count === 1) await killOperator(context);
  }
}

export async function run(context: Context): Promise<string> {
  const { kube } = context;
  await kube.makeNamespace(cluster.namespace);
  try {
    await kube.apply(customResource("Cluster", cluster, spec));
    await reported(context, cluster, { type: "Reconciled" });
    const single = await context.write(cluster, "single", { spec: UNREPLICATED });
    await context.makeTopic(TOPIC, cluster, { partitions: PARTITIONS });
    const target = { bootstrap: await context.bootstrap(cluster), topic: TOPIC, partitions: PARTITIONS, timing: LIGHT };
    const subject = { context, cluster, target };
    const result = await whileWriting(subject, () => keepingRedundancy(subject, () => replace(context)));
    await context.check(single.target, single.ackedOf);
    for (const claim of await claimsOf(context, cluster)) {
      const volume = `${claim.status?.capacity?.["storage"]} of ${claim.spec?.storageClassName}`;
      assert.equal(volume, `1Gi of ${SECOND_CLASS}`, `${claim.metadata?.name} has ${volume}`);
    }
    return result;
  } finally {
    await kube.core.deleteNamespace({ name: cluster.namespace });
  }
}
