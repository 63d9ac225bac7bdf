import { accessRoutes } from "./access/routes.ts";
import { backupRoutes } from "./backup/routes.ts";
import { brokersRoutes } from "./brokers/routes.ts";
import { groupsRoutes } from "./groups/routes.ts";
import { liveRoutes } from "./live/routes.ts";
import { recordsRoutes } from "./records/routes.ts";
import type { Route } from "./route.ts";
import { schemasRoutes } from "./schemas/routes.ts";
import { topicsRoutes } from "./topics/routes.ts";

/** Every route that needs a session. */
export const routes: readonly Route[] = [
  ...liveRoutes,
  ...brokersRoutes,
  ...topicsRoutes,
  ...recordsRoutes,
  ...groupsRoutes,
  ...accessRoutes,
  ...backupRoutes,
  ...schemasRoutes,
];
