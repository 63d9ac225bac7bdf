import { TidemarkError } from "#base/errors.ts";
import { operations } from "#contract/acls.ts";
import { metadata } from "#protocol/apis/03-metadata.ts";
import type { AdminClient } from "../../client/admin/admin-client.ts";
import { configsOf } from "../../client/admin/config-requests.ts";
import { mirrorStatus } from "../../client/admin/mirror-status.ts";
import { denialText, nullIfDenied } from "../../client/errors.ts";

const OPERATIONS_NOT_REPORTED = -0x8000_0000;

/** A topic whose records a command changes. */
export interface TargetTopic {
  readonly name: string;
  readonly id: string;
  readonly partitionCount: number;
  /** Null if the user may not describe the configuration. */
  readonly config: ReadonlyMap<string, string | null> | null;
}

/** @throws TidemarkError if the topic is missing, internal or mirrored, or the user lacks the permission. */
export async function targetTopic(
  admin: AdminClient,
  name: string,
  operation: "WRITE" | "DELETE",
): Promise<TargetTopic> {
  const partitionCount = await admin.partitionCount(name);
  const { topics } = await admin.requestUnchecked(metadata, {
    topics: [{ name }],
    allowAutoTopicCreation: false,
    includeClusterAuthorizedOperations: false,
    includeTopicAuthorizedOperations: true,
  });
  const { topicId: id, isInternal, topicAuthorizedOperations: allowed } = topics[0]!;
  const rejection = (reason: string): TidemarkError => new TidemarkError("REFUSED", `topic ${name} ${reason}`);
  if (isInternal) throw rejection("is an internal topic; this command cannot change it");
  if (allowed !== OPERATIONS_NOT_REPORTED && (allowed & (1 << operations[operation])) === 0) {
    throw new TidemarkError("REFUSED", `topic ${name}: ${denialText("TOPIC_AUTHORIZATION_FAILED")}`);
  }
  // A user needs no permission beyond that for the change itself.
  const status = await mirrorStatus(admin, [name]).catch(nullIfDenied);
  if (status?.topics.some(({ mirror }) => mirror !== null)) {
    throw rejection("is mirrored; change it in the source cluster, or promote it first");
  }
  const entries = await configsOf(admin, { kind: "topic", name }).catch(nullIfDenied);
  return { name, id, partitionCount, config: entries && new Map(entries.map((entry) => [entry.name, entry.value])) };
}

/** Assumes Kafka's default if the configuration is unknown. */
export const hasCleanupPolicy = ({ config }: TargetTopic, policy: "compact" | "delete"): boolean =>
  (config?.get("cleanup.policy") ?? "delete").includes(policy);

/** The value of a numeric configuration key; infinite if it is unlimited or unknown. */
export function limitOf({ config }: TargetTopic, key: string): number {
  const value = Number(config?.get(key) ?? -1);
  return value < 0 ? Number.POSITIVE_INFINITY : value;
}
