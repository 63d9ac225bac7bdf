import type { Target } from "./target.ts";
import { batchTargets } from "./targets/batches.ts";
import { controlTargets } from "./targets/control.ts";
import { dataDirectoryTargets } from "./targets/data-directory.ts";
import { httpTargets } from "./targets/http.ts";
import { internalRecordTargets } from "./targets/internal-records.ts";
import { metadataFileTargets } from "./targets/metadata-files.ts";
import { repairTargets } from "./targets/repair.ts";
import { replicationTargets } from "./targets/replication.ts";
import { requestTargets } from "./targets/requests.ts";
import { saslTargets } from "./targets/sasl.ts";
import { schemaTargets } from "./targets/schemas.ts";

/** Every decoder and file reader. `make fuzz` keeps one corpus for each group. */
export const GROUPS: Readonly<Record<string, () => Target[] | Promise<Target[]>>> = {
  requests: requestTargets,
  batches: batchTargets,
  replication: () => [...replicationTargets(), ...repairTargets()],
  control: controlTargets,
  http: httpTargets,
  sasl: saslTargets,
  schemas: schemaTargets,
  "internal-records": internalRecordTargets,
  "data-directory": dataDirectoryTargets,
  "metadata-files": metadataFileTargets,
};
