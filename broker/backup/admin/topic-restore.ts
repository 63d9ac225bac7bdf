import { sleep } from "#base/clock.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import type { TopicId } from "#base/ids.ts";
import type { RestoreTarget } from "#contract/backup.ts";
import type { RestoreTopic } from "#contract/backup-control.ts";
import { restorePinName } from "#contract/restore.ts";
import { isObjectStoreError } from "#ports/object-store.ts";
import type { ResolvedPoint } from "../catalog/resolve.ts";
import { checkRestorable } from "../catalog/restorable.ts";
import type { AdminHost, OwnBackups } from "./own-backups.ts";
import { Rejection } from "./rejection.ts";
import { pointWith, topicIn } from "./topic-search.ts";

const CONTROLLER_ATTEMPTS = 3;
const RETRY_MS = 500;

export interface TopicRestoreRequest {
  /** The topic's name in the restore point. */
  readonly topic: string;
  readonly newName: string;
  readonly target: RestoreTarget;
  readonly validateOnly: boolean;
}

/** Pins a restore point, and has the controller create a topic from it. Rejects with an error for `outcomeOf`. */
export async function restoreTopic(
  host: AdminHost,
  backups: OwnBackups,
  request: TopicRestoreRequest,
): Promise<ResolvedPoint> {
  const resolved = await pointWith(await backups.resolve(request.target), request, host.cluster.topics());
  const topic = topicIn(resolved.metadata, request.topic)!;
  const entries = resolved.point.partitions.filter(({ topicId }) => topicId === topic.topicId);
  const restore: RestoreTopic = {
    kind: "restoreTopic",
    point: resolved.ref,
    topic,
    defaults: { brokerConfigs: resolved.metadata.brokerConfigs, staticConfig: resolved.metadata.staticConfig },
    newName: request.newName,
    newTopicId: host.random.id() as TopicId,
    leaderEpochMax: entries.reduce((max, { leaderEpoch }) => Math.max(max, leaderEpoch), 0),
    hasHistory: entries.some(({ history }) => history !== null),
    validateOnly: true,
  };
  // Most rejections, and a controller that is down, then leave no pin behind.
  const checked = await host.session.admin(restore);
  if ("errorCode" in checked && checked.errorCode === kafkaErrors.TOPIC_ALREADY_EXISTS) {
    throw new Rejection(checked.errorCode, `topic ${request.newName} already exists; choose another name with --as`);
  }
  if ("errorCode" in checked && checked.errorCode !== kafkaErrors.NONE) throw rejectionOf(checked);
  const restorable = await checkRestorable(resolved, { ...request.target, topicId: topic.topicId });
  const differences = checked.kind === "restoreTopic" ? (checked.warnings ?? []) : [];
  const result = { ...restorable, warnings: [...restorable.warnings, ...differences] };
  if (request.validateOnly) return result;
  const pin = restorePinName(restore.newTopicId);
  await resolved.backup.pin(pin, resolved.point).catch((error: unknown) => {
    if (!isObjectStoreError(error) || error.reason !== "QuotaExceeded") throw error;
    result.warnings.push("the object store is full, so the restore has no pin; remove no pin until it has completed");
  });
  const rejection = await create(host, { ...restore, lost: restorable.lost, validateOnly: false });
  if (rejection === null) return result;
  await resolved.backup.unpin(pin, { isFinal: true });
  throw rejection;
}

const rejectionOf = ({ errorCode, errorMessage }: { errorCode: number; errorMessage: string | null }): Rejection =>
  new Rejection(errorCode, errorMessage ?? "the controller has rejected the restore");

/** Resolves to the controller's rejection. Rejects if the outcome is unknown: the topic may then need its pin. */
async function create({ session, clock }: AdminHost, restore: RestoreTopic): Promise<Rejection | null> {
  for (let attempt = 0; attempt < CONTROLLER_ATTEMPTS; attempt++) {
    if (attempt > 0) await sleep(clock, RETRY_MS);
    const response = await session.admin(restore);
    if (response.kind === "restoreTopic") return response.errorCode === kafkaErrors.NONE ? null : rejectionOf(response);
  }
  const pin = restorePinName(restore.newTopicId);
  const remedy = `if ${restore.newName} does not appear, retry, and remove the pin ${pin}`;
  throw new Rejection(kafkaErrors.REQUEST_TIMED_OUT, `the controller has not confirmed the restore; ${remedy}`);
}
