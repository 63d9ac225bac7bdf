import type { extendLog as original } from "../../../broker/repair/log-extension.ts";

export * from "../../../broker/repair/log-extension.ts";

export const extendLog: typeof original = async () => "done";
