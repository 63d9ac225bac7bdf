import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import { matchesAny } from "#contract/name-patterns.ts";
import { AdminClient } from "../../client/admin/admin-client.ts";
import { pause } from "../../client/retry-budget.ts";
import { type ComparedGroups, compareGroups, OWN_GROUPS } from "../../mirror/groups/compare.ts";
import type { OffsetPair } from "../../mirror/groups/group-comparison.ts";
import { type GroupReturn, planReturns, returnGroup } from "../../mirror/groups/group-return.ts";
import {
  awaitedFor,
  checkGroupConfigs,
  uncopiedTopics,
  unselectedTopicWarnings,
} from "../../mirror/groups/group-wait.ts";
import { type GroupClusters, sourcedTopics } from "../../mirror/groups/logs.ts";
import type { ClientOptions } from "../client/broker-access.ts";
import { withAdmin } from "../client/with-admin.ts";
import { warn, withCompleteAdvice } from "../terminal/exit.ts";
import { type Output, print, printLine } from "../terminal/table.ts";
import { openSource, type SourceOptions, selectionOf } from "./source.ts";

interface GroupOptions extends ClientOptions, SourceOptions {
  readonly output: Output;
}

const POLL_INTERVAL_MS = 500;
const PROGRESS_INTERVAL_MS = 10_000;

async function withClusters(
  ids: readonly string[],
  options: GroupOptions,
  use: (clusters: GroupClusters) => Promise<void>,
): Promise<void> {
  const settings = selectionOf(options);
  const unselected = ids.find((id) => id === "" || !matchesAny([...settings.groups, OWN_GROUPS], id));
  if (unselected !== undefined) {
    throw new TidemarkError("BAD_INPUT", `group "${unselected}" is not selected; check its name and --groups`);
  }
  const { access, clusterId: sourceClusterId } = await openSource(options);
  const source = new AdminClient(access);
  try {
    await withAdmin(options, async (target) => {
      const clusters = { source, sourceClusterId, target, settings };
      if ((await sourcedTopics(clusters)).length > 0) return use(clusters);
      const message = `no selected topic is mirrored from ${access.name}; check --from, and \`tidemark mirror status\``;
      throw new TidemarkError("BAD_INPUT", message);
    });
  } finally {
    source.close();
  }
}

const offsetJson = ({ topic, partition, source, target }: OffsetPair): object => ({
  topic,
  partition,
  sourceOffset: source === null ? null : Number(source),
  targetOffset: target === null ? null : Number(target),
});

/** The comparison if all groups are copied, otherwise what to wait for. */
async function poll(clusters: GroupClusters, ids: readonly string[]): Promise<ComparedGroups | string> {
  try {
    const stableTopics = new Set((await sourcedTopics(clusters)).map(({ name }) => name));
    const compared = await compareGroups(clusters, { ids, stableTopics, includesPromoted: true });
    const configWarnings = await checkGroupConfigs(clusters, compared);
    const awaited = ids.map((id) => ({ id, reason: awaitedFor(id, compared) })).find(({ reason }) => reason !== null);
    const { id, reason } = awaited ?? (await uncopiedTopics(clusters, compared))[0] ?? {};
    if (id !== undefined) return `group ${id}: ${reason}`;
    for (const warning of [...configWarnings, ...(await unselectedTopicWarnings(clusters, ids))]) warn(warning);
    return compared;
  } catch (error) {
    if (isTidemarkError(error) && error.isRetriable) return `a cluster: ${error.message}`;
    throw error;
  }
}

/** `tidemark mirror wait-group`. */
export function waitForGroups(names: readonly string[], options: GroupOptions & { timeout: number }): Promise<void> {
  const ids = [...new Set(names)];
  return withClusters(ids, options, async (clusters) => {
    const deadlineMs = performance.now() + options.timeout * 1000;
    for (let progressAtMs = 0; ; await pause(POLL_INTERVAL_MS)) {
      const result = await poll(clusters, ids);
      if (typeof result !== "string") return printCopied(result, options.output);
      if (performance.now() >= deadlineMs) throw new TidemarkError("REFUSED", `timed out waiting for ${result}`);
      if (performance.now() < progressAtMs) continue;
      warn(`waiting for ${result}`);
      progressAtMs = performance.now() + PROGRESS_INTERVAL_MS;
    }
  });
}

function printCopied({ groups, issues }: ComparedGroups, output: Output): void {
  for (const { name, reason, message } of issues) if (reason !== "GroupMoved") warn(`group ${name}: ${message}`);
  const json = groups.map((group) => ({
    group: group.id,
    hasMoved: group.state === "moved",
    offsets: group.offsets.map(offsetJson),
    issues: group.issues,
  }));
  const rows = json.map(({ group, hasMoved }) => [
    hasMoved ? `group ${group} has already moved` : `group ${group} is copied; start its consumers in the target`,
  ]);
  print(output, { json: { groups: json }, rows });
}

/** `tidemark mirror return-group`. */
export function returnGroups(names: readonly string[], options: GroupOptions & { execute?: boolean }): Promise<void> {
  const ids = [...new Set(names)];
  const { output, execute: isExecuted = false } = options;
  const say = (line: string): void => (output === "json" ? undefined : printLine(withCompleteAdvice(line)));
  return withClusters(ids, options, async (clusters) => {
    const returns = await planReturns(clusters, ids);
    const moved = returns.filter(({ commit }) => commit !== null);
    const rows = [["GROUP", "TOPIC", "PARTITION", "SOURCE", "NEW"], ...moved.flatMap(previewRows)];
    if (output !== "json" && moved.length > 0) print(output, { json: null, rows });
    for (const one of returns) {
      const { id, commit } = one;
      if (commit?.isShareGroup) warn(`group ${id}: records acknowledged above these offsets are delivered again`);
      if (commit === null) say(`group ${id} has not moved; the mirror follows it already`);
      else if (isExecuted) {
        await returnGroup(clusters, one);
        say(`group ${id} is returned, and the mirror follows it again; start its consumers in the source`);
      }
    }
    if (!isExecuted && moved.length > 0) say("nothing was changed; add --execute to write these offsets to the source");
    const groups = returns.map(({ id, commit, offsets }) => {
      return { group: id, hasMoved: commit !== null, offsets: offsets.map(offsetJson) };
    });
    if (output === "json") print(output, { json: { isExecuted, groups }, rows });
  });
}

const previewRows = ({ id, offsets }: GroupReturn): string[][] =>
  offsets.map(({ topic, partition, source, target }) => {
    const note = source !== null && target !== null && target < source ? " (rewinds)" : "";
    return [id, topic, String(partition), String(source ?? "-"), `${target ?? source}${note}`];
  });
