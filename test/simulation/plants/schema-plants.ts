import type { InjectedBug } from "./injected-bug.ts";

/** A bug for each way in which the schema registry could lose an id, or give it to another schema. */
export const schemaBugs: readonly InjectedBug[] = [
  {
    name: "schemas-not-synced",
    replaces: "common/contract/internal-topics.ts",
    story: "the registry acknowledges an id before its record is synced",
    needs: ["schemas", "outages"],
  },
  {
    name: "deleted-id-issued-again",
    replaces: "broker/registry/deletion.ts",
    story: "a permanent deletion lowers the next id",
    needs: "schemas",
  },
  {
    name: "deleted-id-imported",
    replaces: "broker/registry/deletion.ts",
    story: "an import may take a permanently deleted id",
    needs: "schemas",
  },
  {
    name: "missing-id-unconfirmed",
    replaces: "broker/registry/registry-partition.ts",
    story: "a replaced leader returns 404 for an id that its successor has issued",
    needs: ["schemas", "stale-coordinators"],
  },
  {
    name: "rewrite-drops-soft-deleted",
    replaces: "broker/registry/registry-partition.ts",
    story: "a rewrite of the registry's log omits soft-deleted versions",
    needs: "schemas",
  },
  {
    name: "schemas-before-records",
    replaces: "broker/backup/points/round-participant.ts",
    story: "the end offset of the schemas is taken before those of data",
    needs: ["schemas", "backup"],
  },
  {
    name: "fixed-restore-step",
    replaces: "broker/registry/ids.ts",
    story: "a restore raises the next id by a fixed step, so two restores of one point issue the same ids",
    needs: ["schemas", "backup"],
  },
];
