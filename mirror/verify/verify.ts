import { issueId } from "#contract/mirror-report.ts";
import { isExclusion } from "#contract/name-patterns.ts";
import { knownOffsets } from "../../client/admin/known-offsets.ts";
import { mirrorReport } from "../../client/admin/mirror-reports.ts";
import { targetStatus } from "../metadata/clusters.ts";
import { aclDifferences } from "./acls.ts";
import { accepts, type Difference, KINDS, type Kind, orUnverified } from "./differences.ts";
import { exposureDifferences } from "./exposure.ts";
import { CONFIG_DIFFERS, groupDifferences } from "./groups.ts";
import { partitionsOf, recordDifferences } from "./records.ts";
import { schemaDifferences } from "./schemas.ts";
import { settingDifferences } from "./settings.ts";
import type { TopicPair } from "./topic-match.ts";
import { changedTopics, listSource, pairTopics } from "./topics.ts";
import type { Counts, Verification, VerifyOptions } from "./verification.ts";

export interface VerifyResult {
  /** Everything was compared, and every difference is documented or accepted. */
  readonly isVerified: boolean;
  readonly counts: Readonly<Counts>;
  /** By kind, name and partition. */
  readonly differences: readonly Difference[];
  /** What the verdict does not cover, apart from the unverified differences. */
  readonly notCompared: readonly string[];
}

const bySubject = (a: Difference, b: Difference): number =>
  KINDS.indexOf(a.kind) - KINDS.indexOf(b.kind) ||
  (a.name === b.name ? (a.partition ?? -1) - (b.partition ?? -1) : a.name < b.name ? -1 : 1);

/** The mirror may have reported why it does not copy something, such as a missing grant. */
async function withReportedRemedies({ target }: Verification, differences: Difference[]): Promise<Difference[]> {
  if (!differences.some(({ isPending }) => isPending)) return differences;
  const { issues } = await mirrorReport(target);
  const causes = new Map(issues.filter((one) => !one.isExpected).map((one) => [issueId(one), one.message]));
  return differences.map((one) => {
    const cause = causes.get(`${one.kind === "records" ? "topic" : one.kind}:${one.name}`);
    return one.isPending && cause !== undefined ? { ...one, remedy: `the mirror reports: ${cause}` } : one;
  });
}

function omissionsOf(verification: Verification, pairs: readonly TopicPair[], found: readonly Difference[]): string[] {
  const { settings, registries, isFull, notCompared } = verification;
  const hasAllGroups = settings.groups.includes("*") && !settings.groups.some(isExclusion);
  return [
    ...notCompared,
    ...(isFull ? [] : ["records between the samples (--full)"]),
    ...(pairs.every(({ promotion }) => promotion !== null) ? [] : ["later writes to topics that are not promoted"]),
    ...(hasAllGroups ? [] : [`${settings.groups.length > 0 ? "unselected " : ""}groups (--groups)`]),
    ...(registries === null ? ["schemas (--from-registry)"] : []),
    ...(settings.copiesAcls ? [] : ["ACLs (--acls)"]),
    "users",
    "quotas",
    `replication, broker and ${found.some(({ reason }) => reason === CONFIG_DIFFERS) ? "other " : ""}group settings`,
  ];
}

/**
 * Compares what is selected in the source with the target, and changes neither.
 * @throws TidemarkError if a cluster does not list its topics.
 */
export async function verifyMirror(options: VerifyOptions): Promise<VerifyResult> {
  const counts: Counts = { topics: 0, partitions: 0, batches: 0, groups: null, subjects: null, acls: null };
  const verification: Verification = { ...options, counts, notCompared: new Set() };
  const status = await targetStatus(options.target);
  const listing = await listSource(verification);
  const places = listing.topics.flatMap(({ name, partitionCount }) => partitionsOf(name, partitionCount));
  const atStart = await knownOffsets(options.source, places);
  const { pairs, differences: ofTopics } = await pairTopics(verification, listing, status);
  counts.topics = pairs.length;
  const part = (kind: Kind, comparison: Promise<Difference[]>) => orUnverified({ kind, name: "*" }, comparison);
  const [ofRecords, ...others] = await Promise.all([
    part("records", recordDifferences(verification, pairs, atStart)),
    part("setting", settingDifferences(verification, pairs)),
    part("group", groupDifferences(verification, pairs)),
    part("schema", schemaDifferences(verification, pairs)),
    part("acl", aclDifferences(verification, pairs)),
    pairs.length === 0 ? [] : exposureDifferences(verification),
  ]);
  const changed = await part("topic", changedTopics(verification, pairs));
  const changedNames = new Set(changed.map(({ name }) => name));
  const valid = ofRecords.filter(({ name }) => !changedNames.has(name));
  const all = [listing.differences, ofTopics, changed, valid, ...others].flat().sort(bySubject);
  const differences = (await withReportedRemedies(verification, all)).map((one): Difference => {
    const isAccepted = one.verdict === "different" && options.accepted?.some((pattern) => accepts(pattern, one));
    return isAccepted ? { ...one, verdict: "accepted" } : one;
  });
  const isVerified = differences.every(({ verdict }) => verdict === "documented" || verdict === "accepted");
  return { isVerified, counts, differences, notCompared: omissionsOf(verification, pairs, differences) };
}
