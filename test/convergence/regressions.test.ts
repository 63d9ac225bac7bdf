import { expect, test } from "@jest/globals";
import { Run } from "./run.ts";
import type { Event, Setup } from "./scenario.ts";

const wait = (seconds: number): Event => ({ kind: "wait", seconds });
const replace = (storage: object): Event => ({
  kind: "storage",
  storage: { ...storage, replaceOutdatedVolumes: true },
});
const upgrade: Event = { kind: "image", image: "tidemark:2" };
const mistypeImage: Event = { kind: "image", image: "tidemark:typo" };
const retire: Event = { kind: "retire", brokers: [0, 1] };
const scaleUp: Event = { kind: "scale", extraNodes: 1 };
const mistypeClass = replace({ storageClass: "missing" });
const fill: Event = { kind: "fill" };
const revert: Event = { kind: "revert" };
const loseDisk = (broker: number, remedy: "delete" | "annotate" = "delete"): Event => ({
  kind: "loseDisk",
  broker,
  remedy,
});
const limitStorage = (spare: number): Event => ({ kind: "quota", resource: "requests.storage", spare });
const retireNodeOf = (broker: number): Event => ({ kind: "retire", brokers: [broker] });
const growing = { storageClass: "old", grows: true } as const;

test.each<[string, Partial<Setup>, Event[]]>([
  ["a shrink that is cancelled halfway", { hasSpareNodes: true }, [replace({ size: "1Gi" }), wait(8), revert]],
  ["an upgrade with a mistyped class", {}, [upgrade, mistypeClass]],
  ["an upgrade and a scale-up with a mistyped class", {}, [scaleUp, mistypeClass, wait(3), upgrade]],
  ["an upgrade while no node is schedulable", { storageClass: "old" }, [retire, upgrade]],
  ["a retirement of a broker whose image is mistyped", {}, [mistypeImage, wait(2), retire]],
  [
    "a cancelled scale-up with a mistyped image",
    {},
    [scaleUp, mistypeImage, wait(3), { kind: "scale", extraNodes: 0 }],
  ],
  [
    "a scale-down while deletions fail",
    {},
    [scaleUp, wait(5), revert, { kind: "outage", calls: ["delete"], seconds: 5 }],
  ],
  [
    "an expansion during a scale-down",
    { storageClass: "old", hasSpareNodes: true },
    [scaleUp, wait(5), revert, replace({ size: "3Gi" })],
  ],
  ["a retirement with an autoscaler", { hasAutoscaler: true, hasRacks: true, brokersPerNode: 1 }, [retire]],
  ["a retirement with an autoscaler and shared nodes", { hasAutoscaler: true }, [retire]],
  ["a shrink below the size of restarting brokers", {}, [scaleUp, wait(24), replace({ size: "1Mi" }), upgrade]],
  [
    "a retirement whose free node the autoscaler removes",
    { brokersPerNode: 1, hasSpareNodes: true, hasAutoscaler: true },
    [
      retireNodeOf(0),
      replace({ size: "2Pi" }),
      wait(3.5),
      revert,
      wait(1),
      { kind: "outage", calls: ["delete PersistentVolumeClaim"], seconds: 5 },
    ],
  ],
  [
    "an upgrade with a mistyped class while no node is schedulable",
    { storageClass: "old" },
    [mistypeClass, upgrade, retire],
  ],
  [
    "growth under a policy that rejects new StatefulSets",
    growing,
    [{ kind: "restrict", restriction: "labelPolicy" }, fill, wait(35)],
  ],
  ["a lost disk after rejected growth", growing, [limitStorage(0), fill, wait(35), loseDisk(0), wait(60)]],
  [
    "a lost disk that the cache does not show yet",
    { ...growing, hasSlowWatches: true },
    [limitStorage(0), fill, wait(5), loseDisk(0)],
  ],
  [
    "a lost disk during a rejected scale-up",
    { ...growing, nodes: 3, hasSlowWatches: true },
    [limitStorage(1), scaleUp, loseDisk(1, "annotate")],
  ],
  [
    "a maxSize for volumes of two classes",
    { hasSpareNodes: true, isRestored: true },
    [
      { kind: "maxSize", isSet: true },
      replace({ size: "3Gi" }),
      wait(10.5),
      { kind: "storage", storage: { size: "1Gi", replaceOutdatedVolumes: false } },
    ],
  ],
  [
    "a retirement of a healed broker whose image is mistyped",
    { nodes: 3, brokersPerNode: 1, hasSpareNodes: true },
    [mistypeImage, wait(2), { kind: "retire", brokers: [0, 1, 2] }, scaleUp, wait(5), upgrade],
  ],
  [
    "larger volumes for a node, of which the quota admits one",
    { brokersPerNode: 2, hasSpareNodes: true },
    [limitStorage(7), replace({ size: "3Gi" })],
  ],
  [
    "a maxSize that cannot be reached, and a cancelled scale-up",
    {},
    [scaleUp, wait(0.5), revert, { kind: "maxSize", isSet: true }],
  ],
  [
    "a retirement with an autoscaler while an expansion is rejected",
    { nodes: 3, brokersPerNode: 1, hasSpareNodes: true, hasAutoscaler: true },
    [replace({ size: "1Gi" }), wait(8), { kind: "maxSize", isSet: true }, retireNodeOf(0)],
  ],
  [
    "an edit before the cache shows the deletion of a PVC",
    { nodes: 3, terminationSeconds: 2 },
    [
      wait(13),
      replace({ storageClass: "new" }),
      { kind: "restrict", restriction: "dryRunWebhook" },
      wait(27),
      { kind: "lag", kinds: ["PersistentVolumeClaim"], seconds: 7 },
      wait(5.5),
      replace({ size: "1Gi" }),
    ],
  ],
  [
    "a retirement of a broker that cannot start, while a temporary broker is removed",
    { nodes: 3, brokersPerNode: 1, hasRacks: true, hasSpareNodes: true, healsLate: true, terminationSeconds: 1 },
    [
      replace({ size: "1Gi" }),
      wait(2.5),
      { kind: "lag", kinds: ["StatefulSet"], seconds: 1 },
      wait(11),
      replace({ storageClass: "new" }),
      wait(1),
      { kind: "demote", brokers: [0] },
      wait(59),
      mistypeImage,
      wait(7),
      retireNodeOf(0),
    ],
  ],
  [
    "a larger size just after the expansion of an outdated volume",
    growing,
    [{ kind: "rateLimit", mode: "silent" }, fill, mistypeClass, wait(35), replace({ size: "1Mi" })],
  ],
  [
    "an upgrade that resumes together with a replacement",
    { brokersPerNode: 1, hasAutoscaler: true, healsLate: true, terminationSeconds: 5 },
    [{ kind: "demote", brokers: [0] }, wait(7), replace({ size: "1Mi" }), wait(2), upgrade],
  ],
  ["a scale-up behind a requested demotion", { hasSpareNodes: true }, [{ kind: "demote", brokers: [0] }, scaleUp]],
  [
    "a retirement whose new PVC exceeds the quota",
    { hasAutoscaler: true },
    [retireNodeOf(1), wait(2.5), limitStorage(1), replace({ size: "3Gi" })],
  ],
  [
    "a maxSize for different volumes that cannot expand",
    { hasSpareNodes: true },
    [{ kind: "storage", storage: { size: "3Gi" } }, { kind: "maxSize", isSet: true }, retireNodeOf(1)],
  ],
  [
    "a temporary broker that is added while a broker restarts",
    { brokersPerNode: 2, hasSpareNodes: true, terminationSeconds: 5 },
    [
      { kind: "quota", resource: "persistentvolumeclaims", spare: 1 },
      wait(9.5),
      upgrade,
      wait(9.5),
      { kind: "demote", brokers: [0] },
      wait(2.5),
      { kind: "quota", resource: "count/statefulsets.apps", spare: -1 },
      replace({ size: "1Gi" }),
    ],
  ],
  [
    "a scale-up while a broker restarts",
    { brokersPerNode: 1, hasAutoscaler: true, terminationSeconds: 1 },
    [
      wait(8.5),
      retire,
      retireNodeOf(1),
      { kind: "demote", brokers: [0] },
      wait(11.5),
      mistypeImage,
      wait(0.5),
      scaleUp,
    ],
  ],
  [
    "a PVC from a claim template that was corrected since",
    { storageClass: "old", hasSlowWatches: true },
    [limitStorage(1), scaleUp, mistypeClass],
  ],
  [
    "a retirement in which only a new node keeps the spread",
    { hasSpareNodes: true, hasAutoscaler: true },
    [retire, replace({ storageClass: "new" })],
  ],
  [
    "a replacement whose temporary broker starts in a rack without brokers",
    { ...growing, hasRacks: true },
    [{ kind: "restrict", restriction: "labelPolicy" }, fill, replace({ storageClass: "new" })],
  ],
  [
    "a removal of temporary brokers behind a requested demotion",
    { hasAutoscaler: true },
    [{ kind: "demote", brokers: [1] }, scaleUp, retireNodeOf(1), wait(30), retireNodeOf(1)],
  ],
  [
    "a retirement whose free node is removed while a quota rejects the temporary broker",
    { nodes: 3, hasAutoscaler: true, terminationSeconds: 1 },
    [
      { kind: "retire", brokers: [0, 1, 2] },
      { kind: "quota", resource: "persistentvolumeclaims", spare: 1 },
    ],
  ],
  [
    "an upgrade while a node's brokers get new volumes",
    { brokersPerNode: 2, hasSlowWatches: true, terminationSeconds: 5 },
    [retireNodeOf(1), mistypeImage],
  ],
  [
    "a retirement whose quota admits half a node of temporary brokers",
    { brokersPerNode: 2, hasRacks: true, hasSpareNodes: true },
    [
      { kind: "retire", brokers: [0, 1, 2] },
      { kind: "quota", resource: "persistentvolumeclaims", spare: 1 },
    ],
  ],
  [
    "a retirement of the last node of a rack",
    { hasRacks: true, hasAutoscaler: true },
    [wait(1.5), retire, mistypeImage, wait(19.5), retireNodeOf(0)],
  ],
  [
    "an image that is corrected just before the rollback",
    { storageClass: "old", nodes: 3, hasSpareNodes: true },
    [
      mistypeImage,
      wait(4.5),
      { kind: "outage", calls: ["get", "apply", "status", "create", "patch", "delete", "list Node"], seconds: 7 },
      { kind: "image", image: "tidemark:3" },
    ],
  ],
  [
    "a scale-up during a roll that fails",
    { brokersPerNode: 1, terminationSeconds: 5 },
    [mistypeImage, wait(1.5), scaleUp],
  ],
  [
    "a retirement during which the status cannot be written",
    { nodes: 3, hasSpareNodes: true, hasAutoscaler: true },
    [
      { kind: "outage", calls: ["status"], seconds: 20 },
      { kind: "retire", brokers: [0, 1, 2] },
    ],
  ],
  [
    "a retirement with an autoscaler and a roll while an expansion is rejected",
    { nodes: 3, brokersPerNode: 1, hasSpareNodes: true, hasAutoscaler: true, terminationSeconds: 2 },
    [
      { kind: "image", image: "tidemark:3" },
      { kind: "storage", storage: { size: "3Gi", replaceOutdatedVolumes: false } },
      retireNodeOf(0),
      wait(26),
      upgrade,
    ],
  ],
  [
    "a second lost disk while the cache still shows the first PVC",
    { brokersPerNode: 1 },
    [
      retireNodeOf(0),
      wait(15),
      retireNodeOf(1),
      { kind: "lag", kinds: ["StatefulSet", "Pod", "PersistentVolumeClaim"], seconds: 7 },
      loseDisk(0),
      wait(6),
      loseDisk(0, "annotate"),
    ],
  ],
  [
    "a second lost disk while the cache shows no PVC",
    {},
    [
      { kind: "outage", calls: ["create"], seconds: 1 },
      loseDisk(0),
      wait(0.5),
      { kind: "lag", kinds: ["PersistentVolumeClaim"], seconds: 10 },
      wait(6),
      loseDisk(0, "annotate"),
    ],
  ],
  [
    "a maxSize that cannot be reached, and is set during an outage",
    {},
    [
      wait(24.5),
      { kind: "outage", calls: ["get", "apply", "status", "create", "patch", "delete", "list Node"], seconds: 17 },
      { kind: "maxSize", isSet: true },
    ],
  ],
  [
    "a lost disk with a mistyped class while an expansion is rejected",
    { hasAutoscaler: true },
    [mistypeClass, { kind: "storage", storage: { size: "3Gi", replaceOutdatedVolumes: false } }, loseDisk(0)],
  ],
  [
    "an eviction while a healed broker waits for a node",
    { brokersPerNode: 2, terminationSeconds: 2 },
    [
      { kind: "storage", storage: { size: "1Mi", replaceOutdatedVolumes: true } },
      loseDisk(1, "annotate"),
      wait(3.5),
      { kind: "retire", brokers: [0], isMistyped: true },
      wait(5.5),
      { kind: "evict", broker: 3 },
    ],
  ],
  [
    "a new volume on the node of a restarting broker",
    { brokersPerNode: 2, terminationSeconds: 2 },
    [
      loseDisk(2, "annotate"),
      { kind: "outage", calls: ["get", "apply", "status", "create", "patch", "delete", "list Node"], seconds: 11 },
      { kind: "quota", resource: "persistentvolumeclaims", spare: 1 },
      mistypeImage,
      loseDisk(0, "annotate"),
    ],
  ],
  [
    "a temporary broker in the place of an evicted broker that has an only copy",
    { brokersPerNode: 2, terminationSeconds: 5 },
    [revert, wait(14.5), { kind: "lag", kinds: ["Pod"], seconds: 7 }, { kind: "evict", broker: 3 }, retireNodeOf(0)],
  ],
  [
    "a scale-up onto a volume that is too small",
    { nodes: 3, hasAutoscaler: true },
    [replace({ size: "1Mi" }), scaleUp],
  ],
  [
    "a class change while a node of another rack is partly filled",
    { storageClass: "old", brokersPerNode: 2, hasRacks: true, hasSpareNodes: true },
    [
      { kind: "retire", brokers: [1], isMistyped: true },
      replace({ storageClass: "local" }),
      { kind: "evict", broker: 0 },
    ],
  ],
  [
    "a size that is mistyped just after a PVC is deleted",
    { terminationSeconds: 1 },
    [wait(2.5), replace({ size: "1Gi" }), wait(16.5), replace({ size: "1Mi" })],
  ],
  [
    "an edit while a broker restarts, and the cache lacks the StatefulSet's temporary broker",
    { brokersPerNode: 1, hasSpareNodes: true },
    [retireNodeOf(1), { kind: "lag", kinds: ["StatefulSet"], seconds: 8 }, wait(0.5), mistypeImage],
  ],
  [
    "a mistyped size that has expanded a temporary broker's volume",
    { storageClass: "old", nodes: 3 },
    [
      { kind: "restrict", restriction: "labelPolicy" },
      replace({ storageClass: "new" }),
      wait(4.5),
      replace({ size: "2Pi" }),
      revert,
    ],
  ],
])("the operator converges after %s", async (_, setup, events) => {
  const run = new Run({ setup: { storageClass: "local", nodes: 2, ...setup }, events });
  expect(await run.execute()).toBeNull();
});
