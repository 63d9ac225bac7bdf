/* What the sections of the access page share. */
import "./access.css";
import type { VNode } from "preact";
import { principalLabel } from "../../../api/principals.ts";
import type { Problem } from "../../../api/problem.ts";
import { paths } from "../../lib/paths.ts";
import { useConsent } from "../../ui/consent.tsx";
import { Badge, Name } from "../../ui/values.tsx";

export interface SectionProps {
  readonly selection: {
    /** Null selects every principal. */
    readonly principal: string | null;
    readonly isFiltered: boolean;
    readonly matches: (text: string) => boolean;
  };
  /** Why the viewer cannot change this section. */
  readonly blocked: Problem | null;
}

export const PrincipalLink = ({ principal, label }: { principal: string; label?: string }): VNode => (
  <Name text={label ?? principalLabel(principal)} href={paths.principal(principal)} />
);

/** Marks the viewer. A superuser has no ACLs, which would otherwise look like having no permissions. */
export const ViewerBadge = ({ isSuperuser }: { isSuperuser: boolean }): VNode => (
  <Badge tone="accent">{isSuperuser ? "You, superuser" : "You"}</Badge>
);

/** The empty state of a section. It is one line, so that the other sections stay in view. */
export function NoRows({ isFiltered, children }: { isFiltered: boolean; children: string }): VNode {
  return <p class="card muted">{isFiltered ? "Nothing matches the filter." : children}</p>;
}

/** For a change that takes away the viewer's own access. */
export const useLockoutConsent = (warning: string | null) => useConsent(warning, "Continue anyway");

/** For names that brokers would store, but that no client or resource is likely to have. Empty names are ignored. */
export function useNameConsent(names: readonly (readonly [what: string, name: string, problem: string | null])[]) {
  const found = names.find(([, name, problem]) => name !== "" && problem !== null);
  return useConsent(found === undefined ? null : `${found[0]} "${found[1]}" ${found[2]}.`, "Use it as written");
}
