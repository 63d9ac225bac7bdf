import { kafkaErrors } from "#base/error-codes.ts";
import { topicNameProblem } from "#contract/topic-name.ts";
import type { BrokerContext } from "../../context/context.ts";
import { askController } from "../../context/controller-calls.ts";
import {
  ALTER_OPERATIONS,
  type AlterBackupRequest,
  type AlterBackupResponse,
  alterBackup,
} from "#protocol/apis/32007-alter-backup.ts";
import { type Call, type Handler, handler } from "../handler.ts";
import { DONE, invalid, knowsBackup, restoreTargetOf, withBackupAdmin } from "../shared/backup-calls.ts";
import { clusterDenial } from "../shared/cluster-authorization.ts";

/*
 * AlterBackup: 0, at any broker. Every operation requires ALTER on the cluster, because a restored topic exposes the
 * records of any topic under a new name, and a pin keeps deleted records.
 */

type Result = Omit<AlterBackupResponse, "throttleTimeMs">;

function nameError(name: string): Result | null {
  const errorMessage = topicNameProblem(name);
  return errorMessage === null ? null : { errorCode: kafkaErrors.INVALID_TOPIC_EXCEPTION, errorMessage };
}

/** The topics that the request would resume. It changes nothing, and is therefore not audited. */
function pausedTopics({ topic }: AlterBackupRequest, { image }: BrokerContext): Result {
  if (topic !== null && image.topicByName(topic) === undefined) {
    const errorMessage = `The topic '${topic}' does not exist.`;
    return nameError(topic) ?? { errorCode: kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION, errorMessage };
  }
  const paused = image.topics().filter(({ name, isRetentionPaused }) => isRetentionPaused && (topic ?? name) === name);
  return { ...DONE, topics: paused.map(({ name }) => name).sort() };
}

async function resumeRetention({ topic, timeoutMs }: AlterBackupRequest, broker: BrokerContext): Promise<Result> {
  const error = topic === null ? null : nameError(topic);
  return error ?? (await askController(broker, { kind: "resumeRetention", topic }, timeoutMs));
}

async function resultOf(request: AlterBackupRequest, broker: BrokerContext): Promise<Result> {
  const { operation, name, isForced, validateOnly, timeoutMs } = request;
  const [target, topic] = [restoreTargetOf(request.target), request.topic ?? ""];
  const limits = { timeoutMs, isChange: !validateOnly };
  if (validateOnly && operation === ALTER_OPERATIONS.resumeRetention) return pausedTopics(request, broker);
  if (operation === ALTER_OPERATIONS.remove)
    return await withBackupAdmin(broker, limits, async (admin) => ({ removal: await admin.remove(request) }));
  if (validateOnly && operation !== ALTER_OPERATIONS.restoreTopic) return invalid("this operation cannot be validated");
  switch (operation) {
    case ALTER_OPERATIONS.pin:
      return await withBackupAdmin(broker, limits, (admin) => admin.pin(name, target));
    case ALTER_OPERATIONS.unpin:
      return await withBackupAdmin(broker, limits, (admin) => admin.unpin(name, { ...target, isForced }));
    case ALTER_OPERATIONS.restoreTopic: {
      const restore = { topic, newName: name, target, validateOnly };
      const error = nameError(topic) ?? nameError(name);
      return error ?? (await withBackupAdmin(broker, limits, (admin) => admin.restoreTopic(restore)));
    }
    case ALTER_OPERATIONS.resumeRetention:
      return await resumeRetention(request, broker);
    case ALTER_OPERATIONS.acceptStore:
      return await withBackupAdmin(broker, limits, (admin) => admin.acceptStore());
    default:
      return invalid(`the operation ${operation} is unknown`);
  }
}

async function alter(
  request: AlterBackupRequest,
  call: Call<AlterBackupResponse>,
  broker: BrokerContext,
): Promise<void> {
  call.answer({ throttleTimeMs: 0, ...(clusterDenial(call, "ALTER") ?? (await resultOf(request, broker))) });
}

export const alterBackupHandler: Handler = {
  ...handler(alterBackup, { served: { min: 0, max: 0 } }, alter),
  isListed: knowsBackup,
};
