import { TidemarkError } from "#base/errors.ts";
import type { TopicId } from "#base/ids.ts";
import type { AclRow } from "#contract/acls.ts";
import type { ClosedTopic, MirrorFailure, MirrorOutcome, SourceTopic } from "#contract/mirror.ts";
import {
  type AlteredMirror,
  type AlterMirrorRequest,
  alterMirror,
  MIRROR_OPERATIONS,
} from "#protocol/apis/32050-alter-mirror.ts";
import { throwIfError } from "../errors.ts";
import { ADMIN_TIMEOUT_MS, type AdminClient } from "./admin-client.ts";

/*
 * Requests that change mirrored topics. Each can be repeated, and returns one outcome for each topic, in order. A
 * failure of the whole request is a TidemarkError.
 */

type Outcomes = Promise<readonly MirrorOutcome[]>;

const UNSUPPORTED = "the target cluster does not support mirroring; it must be Tidemark, newer than 0.3.0";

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
      const response = await connection.send(alterMirror, body);
      throwIfError({ errorCode: response.errorCode, errorMessage: response.errorMessage });
      return response;
    }),
  );
}

/**
 * Makes each topic a mirror of the source's: creates it, or marks an existing topic that is empty. For a topic that is
 * mirrored already, it adds partitions and updates the copied settings. A setting that was changed locally is kept.
 *
 * Outcomes: POLICY_VIOLATION, the source's topic was promoted; TOPIC_ALREADY_EXISTS, the local topic has records, more
 * partitions or another source; TOPIC_AUTHORIZATION_FAILED, it belongs to a tenant; LEADER_NOT_AVAILABLE, retry; and
 * the errors of CreateTopics.
 */
export async function mirrorTopics(client: AdminClient, topics: readonly SourceTopic[]): Outcomes {
  const sourceTopics = topics.map(({ config, ...topic }) => ({
    ...topic,
    configs: Object.entries(config).map(([name, value]) => ({ name, value })),
  }));
  return (await alter(client, "mirror", { sourceTopics })).results;
}

/** A topic that is in this state or a later one, or is promoted, succeeds unchanged. A failed topic cannot drain. */
export const advanceMirrors = async (
  client: AdminClient,
  topicIds: readonly TopicId[],
  state: "draining" | "closing",
): Outcomes => (await alter(client, state === "draining" ? "drain" : "close", { topicIds: [...topicIds] })).results;

/** Stops copying these topics for good. The first failure is kept. A closing or promoted topic stays unchanged. */
export const failMirrors = async (
  client: AdminClient,
  failures: readonly (MirrorFailure & { readonly topicId: TopicId })[],
): Outcomes => (await alter(client, "fail", { failures: [...failures] })).results;

/** Makes `closing` topics writable, once the log of every partition is closed. */
export async function promoteMirrors(
  client: AdminClient,
  topics: readonly ClosedTopic[],
  { isForced }: { isForced: boolean },
): Outcomes {
  const promotions = topics.map(({ topicId, closedLogs }) => ({ topicId, closedLogs: [...closedLogs] }));
  return (await alter(client, "promote", { promotions, isForced })).results;
}

/**
 * Adds `acls` as copied ACLs, and removes those of `removedAcls` that were copied. An ACL that exists locally stays
 * local. An ACL of a tenant's User is rejected. With empty lists it only returns the copied ACLs.
 */
export async function mirrorAcls(
  client: AdminClient,
  { acls, removedAcls }: { acls: readonly AclRow[]; removedAcls: readonly AclRow[] },
): Promise<{ results: readonly MirrorOutcome[]; copiedAcls: readonly AclRow[] }> {
  const { results, copiedAcls } = await alter(client, "copyAcls", { acls: [...acls], removedAcls: [...removedAcls] });
  return { results, copiedAcls: copiedAcls as readonly AclRow[] };
}
