import { remainderOf as original } from "../../../controller/machine/restart.ts";

export * from "../../../controller/machine/restart.ts";

export const remainderOf: typeof original = (record, registration, row) =>
  original(record, { ...registration, damaged: [], cleanStopOf: record.incarnation }, row);
