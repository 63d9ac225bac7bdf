import { TidemarkError } from "#base/errors.ts";
import { NO_EPOCH, type TopicId } from "#base/ids.ts";
import type { AclRow } from "#contract/acls.ts";
import type { ClosedTopic, MirrorAnnotation, MirrorFailure, MirrorOutcome, SourceTopic } from "#contract/mirror.ts";
import {
  type AlteredMirror,
  type AlterMirrorRequest,
  alterMirror,
  MIRROR_OPERATIONS,
} from "#protocol/apis/32050-alter-mirror.ts";
import { entriesMaxOf } from "#protocol/request-limits.ts";
import { throwIfError } from "../errors.ts";
import { ADMIN_TIMEOUT_MS, type AdminClient } from "./admin-client.ts";
import { type MirroredTopic, mirrorStatus } from "./mirror-status.ts";

/*
 * Requests that change mirrored topics. Each can be repeated, and returns one outcome for each topic, in order. A
 * failure of a whole request is a TidemarkError; the topics of earlier requests stay changed.
 */

type Outcomes = Promise<readonly MirrorOutcome[]>;

const UNSUPPORTED = "the target cluster does not support mirroring; it must be Tidemark";

function alter(
  client: AdminClient,
  operation: keyof typeof MIRROR_OPERATIONS,
  fields: Partial<AlterMirrorRequest>,
): Promise<AlteredMirror> {
  const empty = {
    sourceTopics: [],
    topicIds: [],
    failures: [],
    promotions: [],
    isForced: false,
    acls: [],
    removedAcls: [],
  };
  const body = { ...empty, ...fields, operation: MIRROR_OPERATIONS[operation], timeoutMs: ADMIN_TIMEOUT_MS };
  return client.call((kafka) =>
    kafka.withRetries(async () => {
      const connection = await kafka.anyConnection();
      if (!connection.supports(alterMirror)) throw new TidemarkError("REFUSED", UNSUPPORTED);
      const stamp = client.mirrorAttempts.stampFor(NO_EPOCH);
      try {
        const response = await connection.send(alterMirror, { ...body, stamp });
        throwIfError({ errorCode: response.errorCode, errorMessage: response.errorMessage });
        return response;
      } catch (error) {
        client.mirrorAttempts.giveUp();
        throw error;
      }
    }),
  );
}

/** Sends `topics` in as many requests as the broker's limit on entries requires, one after another. */
async function withinEntryLimit<Topic>(
  topics: readonly Topic[],
  send: (part: Topic[]) => Promise<AlteredMirror>,
  nestedEntriesOf: (topic: Topic) => number = () => 0,
): Outcomes {
  const entriesMax = entriesMaxOf(alterMirror.name);
  const parts: Topic[][] = [[]];
  let entries = 0;
  for (const topic of topics) {
    const added = 1 + nestedEntriesOf(topic);
    if (entries + added > entriesMax) {
      parts.push([]);
      entries = 0;
    }
    parts.at(-1)!.push(topic);
    entries += added;
  }
  const responses: AlteredMirror[] = [];
  for (const part of parts) responses.push(await send(part));
  return responses.flatMap(({ results }) => results);
}

/**
 * Makes each topic a mirror of the source's: creates it, or marks an existing topic that is empty. For a topic that is
 * mirrored already, it adds partitions and updates the copied settings. A setting that was changed locally is kept.
 * `isSynced` sets `flush.messages=1`; nothing unsets it.
 *
 * Outcomes: POLICY_VIOLATION, the source's topic was promoted; TOPIC_ALREADY_EXISTS, the local topic has records, more
 * partitions or another source; TOPIC_AUTHORIZATION_FAILED, it belongs to a tenant; LEADER_NOT_AVAILABLE, retry; and
 * the errors of CreateTopics.
 */
export function mirrorTopics(client: AdminClient, topics: readonly SourceTopic[]): Outcomes {
  const sourceTopics = topics.map(({ config, isSynced = false, ...topic }) => ({
    ...topic,
    isSynced,
    configs: Object.entries(config).map(([name, value]) => ({ name, value })),
  }));
  return withinEntryLimit(
    sourceTopics,
    (part) => alter(client, "mirror", { sourceTopics: part }),
    ({ configs }) => configs.length,
  );
}

/** Removes recoverable failures, and skips topics that were deleted. */
export async function resumeMirrors(client: AdminClient, topics: readonly MirroredTopic[]): Promise<void> {
  const ids = new Set(topics.map(({ topicId }) => topicId));
  const rows =
    (
      await mirrorStatus(
        client,
        topics.map(({ name }) => name),
      )
    )?.topics ?? [];
  const sources = rows.flatMap(({ name, topicId, partitionCount, mirror, copiedConfig: config }) => {
    if (!ids.has(topicId) || mirror?.failure === undefined) return [];
    const { sourceClusterId, sourceTopicId } = mirror;
    return [{ name, sourceClusterId, sourceTopicId, partitionCount, config }];
  });
  if (sources.length > 0) throwIfError(await mirrorTopics(client, sources));
}

/** A topic that is in this state or a later one, or is promoted, succeeds unchanged. A failed topic cannot drain. */
export const advanceMirrors = (
  client: AdminClient,
  topicIds: readonly TopicId[],
  state: "draining" | "closing",
): Outcomes =>
  withinEntryLimit(topicIds, (part) => alter(client, state === "draining" ? "drain" : "close", { topicIds: part }));

/** Stops copying these topics. The first permanent failure is kept. A closing or promoted topic stays unchanged. */
export const failMirrors = (
  client: AdminClient,
  failures: readonly (MirrorFailure & { readonly topicId: TopicId })[],
): Outcomes => withinEntryLimit(failures, (part) => alter(client, "fail", { failures: part }));

/** Stores stalls, gaps and accepted issues. */
export async function annotateMirrors(client: AdminClient, topics: readonly MirrorAnnotation[]): Outcomes {
  if (topics.length === 0) return [];
  const annotations = topics.map((topic) => JSON.stringify(topic));
  return withinEntryLimit(annotations, (part) => alter(client, "annotate", { annotations: part }));
}

/** Makes `closing` topics writable, once the log of every partition is closed. */
export function promoteMirrors(
  client: AdminClient,
  topics: readonly ClosedTopic[],
  { isForced }: { isForced: boolean },
): Outcomes {
  const promotions = topics.map(({ topicId, closedLogs }) => ({ topicId, closedLogs: [...closedLogs] }));
  return withinEntryLimit(
    promotions,
    (part) => alter(client, "promote", { promotions: part, isForced }),
    ({ closedLogs }) => closedLogs.length,
  );
}

/**
 * Adds `acls` as copied ACLs, and removes those of `removedAcls` that were copied. An ACL that exists locally stays
 * local. An Allow for a tenant's User is rejected. With empty lists it only returns the copied ACLs.
 */
export async function mirrorAcls(
  client: AdminClient,
  { acls, removedAcls }: { acls: readonly AclRow[]; removedAcls: readonly AclRow[] },
): Promise<{ results: readonly MirrorOutcome[]; copiedAcls: readonly AclRow[] }> {
  const { results, copiedAcls } = await alter(client, "copyAcls", { acls: [...acls], removedAcls: [...removedAcls] });
  return { results, copiedAcls: copiedAcls as readonly AclRow[] };
}
