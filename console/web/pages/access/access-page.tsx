import type { VNode } from "preact";
import { useMemo } from "preact/hooks";
import { EVERY_USER } from "#contract/acls.ts";
import { isGroupPrincipal } from "#contract/users.ts";
import { isSuperuser } from "../../../api/lockout.ts";
import { type PrincipalRow, principalLabel, principalRows } from "../../../api/principals.ts";
import { cluster } from "../../lib/cluster.ts";
import { matcherFor } from "../../lib/filter.ts";
import { parameter, setParameters } from "../../lib/location.ts";
import { paths } from "../../lib/paths.ts";
import { currentSession, whyBlocked } from "../../lib/session.ts";
import { useCall } from "../../lib/use-call.ts";
import { FilterInput } from "../../ui/fields.tsx";
import { Page } from "../../ui/page.tsx";
import { AclsSection } from "./acls-section.tsx";
import { GroupsSection } from "./groups-section.tsx";
import { ViewerBadge } from "./parts.tsx";
import { QuotasSection } from "./quotas-section.tsx";
import { UsersSection } from "./users-section.tsx";

const REFRESH_MS = 5000;

/** Users, groups, ACLs and quotas: all of them, or with `?user=PRINCIPAL` those that apply to one principal. */
export function AccessPage(): VNode {
  const users = useCall("access.users", {}, { refreshMs: REFRESH_MS });
  const acls = useCall("access.acls", {}, { refreshMs: REFRESH_MS });
  const quotas = useCall("access.quotas", {}, { refreshMs: REFRESH_MS });
  const [principal, query] = [parameter("user"), parameter("q") ?? ""];
  const principals: readonly PrincipalRow[] = useMemo(
    () => principalRows({ users: users.data, acls: acls.data?.acls ?? null, quotas: quotas.data }),
    [users.data, acls.data, quotas.data],
  );
  const selection = { principal, isFiltered: query.trim() !== "", matches: matcherFor(query) };
  const operations = cluster.value?.operations;
  const alterBlocked = whyBlocked({ operation: "ALTER", resource: "cluster" }, operations);
  // Without DESCRIBE on the cluster, brokers report no operations at all.
  const quotaOperations = quotas.data !== null && operations?.length === 0 ? null : operations;
  const quotasBlocked = whyBlocked({ operation: "ALTER_CONFIGS", resource: "cluster" }, quotaOperations);
  const [viewer, all] = [currentSession().principal, acls.data?.acls ?? null];
  const badge = (
    <ViewerBadge isSuperuser={all !== null && isSuperuser(operations ?? [], { acls: all, principal: viewer })} />
  );
  const isGroup = principal !== null && isGroupPrincipal(principal);
  const groups = all && principals.filter((row) => isGroupPrincipal(row.principal));
  const heading =
    principal === null
      ? { title: "Access" }
      : { title: principalLabel(principal), parent: { label: "Access", href: paths.access } };
  return (
    <Page key={principal} {...heading} badges={principal === viewer && badge}>
      <div class="row">
        <FilterInput label="Filter by user or resource" value={query} onChange={(q) => setParameters({ q })} />
      </div>
      {principal !== EVERY_USER && !isGroup && (
        <UsersSection
          badge={badge}
          users={users}
          principals={principals.filter((row) => !isGroupPrincipal(row.principal))}
          selection={selection}
          blocked={alterBlocked}
        />
      )}
      <GroupsSection groups={groups} selection={selection} />
      <AclsSection acls={acls} selection={selection} blocked={alterBlocked} />
      {!isGroup && <QuotasSection quotas={quotas} selection={selection} blocked={quotasBlocked} />}
    </Page>
  );
}
