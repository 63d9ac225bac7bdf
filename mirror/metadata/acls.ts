import type { AclRow } from "#contract/acls.ts";
import type { MirrorIssue } from "#contract/mirror-report.ts";
import { matchesAny } from "#contract/name-patterns.ts";
import { aclsOf } from "../../client/admin/acl-requests.ts";
import type { AdminClient } from "../../client/admin/admin-client.ts";
import { mirrorAcls } from "../../client/admin/mirror-requests.ts";
import type { MirroredTopic } from "../../client/admin/mirror-status.ts";
import { kafkaErrorIn } from "../../client/errors.ts";
import type { MirrorContext } from "../context.ts";
import type { MirrorSettings } from "../settings.ts";
import { groupOrigins } from "./acl-groups.ts";
import { lastingIssues, unsupportedIssues } from "./acl-issues.ts";
import { applyAcls } from "./acl-round.ts";
import { type AclFacts, AclSet, isKnown, isUnconditional } from "./acl-scope.ts";
import { sourceMetadata, targetStatus } from "./clusters.ts";

export interface AclClusters extends Pick<MirrorContext, "source" | "sourceClusterId" | "target"> {
  readonly settings: Pick<MirrorSettings, "topics" | "groups">;
}

const NO_SOURCE_ACLS: MirrorIssue = {
  kind: "acl",
  name: "*",
  reason: "SourceHasNoAuthorizer",
  message: "the source has no authorizer, so it has no ACLs to copy; grant access in the target",
  isExpected: true,
};

const NO_TARGET_ACLS: MirrorIssue = {
  kind: "acl",
  name: "*",
  reason: "AuthorizationDisabled",
  message: "ACLs are not copied, because the target has no authorization; enable it",
};

/** Null if the cluster has no authorizer. */
export const aclsIfEnabled = (client: AdminClient): Promise<AclRow[] | null> =>
  aclsOf(client).catch((error: unknown) => {
    if (kafkaErrorIn(error)?.errorName === "SECURITY_DISABLED") return null;
    throw error;
  });

async function topicsOf({ target, sourceClusterId, settings }: AclClusters): Promise<AclFacts["topics"]> {
  // In this order, a topic that is mirrored between the two requests is not taken for a local one.
  const all = [...(await target.cluster(null)).topics.keys()];
  const { topics, promotions } = await targetStatus(target);
  const promotedFrom = new Map(promotions.map((one) => [one.topicId, one.sourceClusterId]));
  const originOf = ({ name, topicId, mirror }: MirroredTopic): keyof AclFacts["topics"] => {
    if (mirror?.state === "checking") return "local";
    if ((mirror?.sourceClusterId ?? promotedFrom.get(topicId)) !== sourceClusterId) return "foreign";
    if (mirror === null) return "promoted";
    return matchesAny(settings.topics, name) ? "mirrored" : "unselected";
  };
  const origins = new Map(topics.map((topic) => [topic.name, originOf(topic)]));
  const names = new Set([...all, ...origins.keys()]);
  return { mirrored: [], promoted: [], local: [], ...Object.groupBy(names, (name) => origins.get(name) ?? "local") };
}

export interface AclState {
  readonly facts: AclFacts;
  /** The target's ACLs that are not copies. */
  readonly local: AclSet;
  readonly unsupported: readonly MirrorIssue[];
}

/** Returns an issue if one of the clusters has no authorizer. */
export async function readAcls(clusters: AclClusters): Promise<AclState | MirrorIssue> {
  const source = await aclsIfEnabled(clusters.source);
  // Throws if these are another cluster's ACLs.
  await sourceMetadata(clusters, []);
  if (source === null) return NO_SOURCE_ACLS;
  const stored = await aclsIfEnabled(clusters.target);
  if (stored === null) return NO_TARGET_ACLS;
  const { copiedAcls: copied } = await mirrorAcls(clusters.target, { acls: [], removedAcls: [] });
  const copies = new AclSet(copied);
  const facts = { source: source.filter(isKnown).filter(isUnconditional), copied, topics: await topicsOf(clusters) };
  return {
    facts: { ...facts, groups: await groupOrigins(clusters, facts) },
    local: new AclSet(stored.filter((acl) => isUnconditional(acl) && !copies.has(acl))),
    unsupported: unsupportedIssues(source, copied),
  };
}

/** Copies the ACLs of the mirrored topics and the selected groups. */
export class AclCopier {
  readonly #context: MirrorContext;
  #withdrawn: readonly AclRow[] = [];

  constructor(context: MirrorContext) {
    this.#context = context;
  }

  async copy(): Promise<void> {
    const { target, settings, logger, report } = this.#context;
    if (!settings.copiesAcls) return;
    const state = await readAcls(this.#context);
    if ("reason" in state) return report.replace("acls", [state]);
    const { local, unsupported } = state;
    const facts = { ...state.facts, withdrawn: this.#withdrawn };
    const plan = await applyAcls(facts, {
      local: local.all,
      alter: async (change) => (await mirrorAcls(target, change)).results,
    });
    const skipped = new AclSet(plan.skipped.map(({ acl }) => acl));
    this.#withdrawn = [...this.#withdrawn, ...plan.removedAcls].filter((acl) => skipped.has(acl));
    report.replace("acls", [...lastingIssues(plan, local), ...unsupported]);
    const [added, removed] = [plan.acls.filter((acl) => !local.has(acl)).length, plan.removedAcls.length];
    if (added + removed > 0) logger.info("ACLs copied", { added, removed });
  }
}
