import type { StoredRecord } from "../../../broker/coordination/coordinator-log.ts";
import { RegistryPartition as Original } from "../../../broker/registry/registry-partition.ts";

export * from "../../../broker/registry/registry-partition.ts";

export class RegistryPartition extends Original {
  protected override *currentRecords(): Generator<StoredRecord> {
    for (const record of super.currentRecords()) {
      if (!Buffer.from(record.value ?? []).includes('"isDeleted":true')) yield record;
    }
  }
}
