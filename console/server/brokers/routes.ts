import type { Route } from "../route.ts";

export const brokersRoutes: readonly Route[] = [];
