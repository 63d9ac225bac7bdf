import { type CreateCase, cluster, type UpdateCase, type Value } from "../../harness/kubernetes/case.ts";

const source = { bucket: "history", credentials: { secretName: "s3" } };
const refusal = (refused?: string) => (refused === undefined ? {} : { refused });

const create = (says: string, spec: Value, refused?: string): CreateCase => ({
  says,
  kind: "Cluster",
  spec: cluster(spec),
  ...refusal(refused),
});
const ofBackup = (backup: Value, refused?: string): CreateCase =>
  create(`a backup with ${JSON.stringify(backup)}`, { objectStore: source, backup }, refused);
const ofRestore = (restore: Value, refused?: string): CreateCase =>
  create(`a restore with ${JSON.stringify(restore)}`, { restore: { source, ...restore } }, refused);

export const backupCases: readonly CreateCase[] = [
  create("a backup without an object store", { backup: {} }, "must have an objectStore if it has backup"),
  ofBackup({}),
  ofBackup({ window: "90m", interval: "500ms" }),
  ...["0d", "30s", "1.5h", "7"].map((window) => ofBackup({ window }, "minutes, hours or days")),
  ofBackup({ interval: "1m", autoRestore: true }),
  ...["99ms", "0s", "61m"].map((interval) => ofBackup({ interval }, "or 1m to 60m")),
  ofRestore({}),
  ofRestore({ time: "2026-05-01T12:00:00.5+02:00", clusterId: "a-B_1/0f" }),
  ofRestore({ name: "before-upgrade" }),
  ...["2026-05-01", "2026-05-01T12:00:00", "2026-13-01T12:00:00Z"].map((time) => ofRestore({ time }, "time")),
  ofRestore({ time: "2026-05-01T12:00:00Z", name: "a" }, "must not have both time and name"),
  ofRestore({ clusterId: "../a" }, "must be a cluster id"),
  ofRestore({ name: "a/b" }, "must be the name of a pin"),
];

const update = (says: string, before: Value, after: Value): UpdateCase => ({
  says,
  kind: "Cluster",
  before: cluster(before),
  after: { spec: cluster(after) },
});
const restore = { source, time: "2026-05-01T12:00:00Z" };

export const restoreUpdateCases: readonly UpdateCase[] = [
  update("a restore stays while other fields change", { restore }, { restore, replicas: 5 }),
  update("a restore is removed", { restore }, {}),
  update("a restore is added", {}, { restore }),
  update("a restore loses its time", { restore }, { restore: { source } }),
  update("a restore gets another source", { restore }, { restore: { ...restore, source: { ...source, prefix: "a" } } }),
];
