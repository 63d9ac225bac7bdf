import type { Dashboard } from "@grafana/grafana-foundation-sdk/dashboard";
import { broker } from "./broker.ts";
import { cluster } from "./cluster.ts";
import { controller } from "./controller.ts";
import { tenant } from "./tenant.ts";
import { topic } from "./topic.ts";

/** The dashboards that the chart ships, by file name. */
export const dashboards: Readonly<Record<string, Dashboard>> = { broker, cluster, controller, tenant, topic };

interface Panel {
  readonly title?: string;
  readonly targets?: readonly { readonly expr?: string }[];
  /** The panels of a collapsed row. */
  readonly panels?: readonly Panel[];
}

/** All queries of a dashboard, with the titles of their panels. */
export function queriesOf(dashboard: Dashboard): { readonly panel: string; readonly query: string }[] {
  return ((dashboard.panels ?? []) as readonly Panel[])
    .flatMap((panel) => [panel, ...(panel.panels ?? [])])
    .flatMap(({ title = "", targets = [] }) => targets.map(({ expr = "" }) => ({ panel: title, query: expr })));
}
