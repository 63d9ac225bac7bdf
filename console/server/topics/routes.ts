import type { Route } from "../route.ts";

export const topicsRoutes: readonly Route[] = [];
