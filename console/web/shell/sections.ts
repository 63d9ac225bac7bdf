import { Braces, Gauge, KeyRound, Layers, type LucideIcon, Server, Users } from "lucide-preact";
import { hasSchemas } from "../lib/cluster.ts";
import { paths } from "../lib/paths.ts";

interface NavigationSection {
  readonly label: string;
  readonly href: string;
  readonly icon: LucideIcon;
  /** The first path segments of its pages. */
  readonly segments: readonly (string | undefined)[];
}

const SECTIONS: readonly NavigationSection[] = [
  { label: "Overview", href: paths.overview, icon: Gauge, segments: [undefined] },
  { label: "Topics", href: paths.topics, icon: Layers, segments: ["topics"] },
  { label: "Schemas", href: paths.schemas, icon: Braces, segments: ["schemas", "schema-ids"] },
  { label: "Groups", href: paths.groups, icon: Users, segments: ["groups", "transactions"] },
  { label: "Brokers", href: paths.brokers, icon: Server, segments: ["brokers"] },
  { label: "Access", href: paths.access, icon: KeyRound, segments: ["access"] },
];

/** The sections that this cluster has. */
export const sections = (): readonly NavigationSection[] =>
  SECTIONS.filter(({ href }) => href !== paths.schemas || hasSchemas.value === true);
