import * as original from "../../../controller/machine/healing-guards.ts";
import { ignoring } from "./ignoring.ts";

export * from "../../../controller/machine/healing-guards.ts";

export const partitionGuard = ignoring("NoLeader", original.partitionGuard);
