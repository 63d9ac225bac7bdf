import { kafkaErrors } from "#base/error-codes.ts";
import { describeRanges } from "#base/offset-ranges.ts";
import type { AclRow } from "#contract/acls.ts";
import type { Api } from "#protocol/api.ts";
import { createTopics } from "#protocol/apis/19-create-topics.ts";
import { deleteTopics } from "#protocol/apis/20-delete-topics.ts";
import { deleteRecords } from "#protocol/apis/21-delete-records.ts";
import { writeTxnMarkers } from "#protocol/apis/27-write-txn-markers.ts";
import { createAcls } from "#protocol/apis/30-create-acls.ts";
import { deleteAcls } from "#protocol/apis/31-delete-acls.ts";
import { alterConfigs } from "#protocol/apis/33-alter-configs.ts";
import { createPartitions } from "#protocol/apis/37-create-partitions.ts";
import { deleteGroups } from "#protocol/apis/42-delete-groups.ts";
import { electLeaders } from "#protocol/apis/43-elect-leaders.ts";
import { incrementalAlterConfigs } from "#protocol/apis/44-incremental-alter-configs.ts";
import { alterPartitionReassignments } from "#protocol/apis/45-alter-partition-reassignments.ts";
import { offsetDelete } from "#protocol/apis/47-offset-delete.ts";
import { alterClientQuotas } from "#protocol/apis/49-alter-client-quotas.ts";
import { alterUserScramCredentials } from "#protocol/apis/51-alter-user-scram-credentials.ts";
import { skipDamaged } from "#protocol/apis/32001-skip-damaged.ts";
import { skipStoreCheck } from "#protocol/apis/32004-skip-store-check.ts";
import {
  type AlterMirrorRequest,
  type AlterMirrorResponse,
  alterMirror,
  MIRROR_OPERATIONS,
} from "#protocol/apis/32050-alter-mirror.ts";
import { ALTER_OPERATIONS, type AlterBackupRequest, alterBackup } from "#protocol/apis/32007-alter-backup.ts";
import { releaseSetAside } from "#protocol/apis/32012-release-set-aside.ts";
import { demoteBroker } from "#protocol/apis/32032-demote-broker.ts";
import type { Draft, Infer, Shape } from "#protocol/schema.ts";
import { rowOf } from "../security/acl-wire.ts";

/** One thing that a client changed, or wanted to. Never has a value that could be a secret. */
export interface Change {
  readonly what: string;
  readonly errorCode: number;
}

type Changes = (request: unknown, response: unknown) => readonly Change[];

const of = <Q extends Shape, S extends Shape>(
  { key }: Api<Q, S>,
  changes: (request: Infer<Q>, response: Draft<S>) => readonly Change[],
): readonly [number, Changes] => [key, changes as Changes];

const resourceTypes: Readonly<Record<number, string>> = { 2: "topic", 4: "broker", 32: "group" };

interface ConfigsAsked {
  readonly validateOnly: boolean;
  readonly resources: readonly { readonly configs: readonly { readonly name: string }[] }[];
}

/** Only the names of keys are logged: the value of an unknown key may be a secret. */
const configChanges = (
  { validateOnly, resources }: ConfigsAsked,
  { responses }: { readonly responses: readonly ResourceAnswer[] },
): readonly Change[] =>
  responses.flatMap(({ resourceType, resourceName, errorCode }, at) => {
    const keys = (resources[at]?.configs ?? []).map(({ name }) => name).join(", ");
    const name = `${resourceTypes[resourceType] ?? "resource"} ${resourceName || "(all)"}`;
    return validateOnly ? [] : [{ what: `settings of ${name}: ${keys}`, errorCode }];
  });

interface ResourceAnswer {
  readonly resourceType: number;
  readonly resourceName: string;
  readonly errorCode: number;
}

const ruleText = (row: AclRow | null): string =>
  row === null
    ? "of an unknown kind"
    : `${row.principal} from ${row.host}: ${row.permission} ${row.operation} on ${row.resourceType} ` +
      `${row.resourceName} (${row.patternType})`;

interface PartitionAnswers {
  readonly name: string;
  readonly partitions: readonly { readonly partitionIndex: number; readonly errorCode: number }[];
}

const inPartitions = (what: string, topics: readonly PartitionAnswers[]): readonly Change[] =>
  topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partitionIndex, errorCode }) => ({ what: `${what} ${name}-${partitionIndex}`, errorCode })),
  );

function backupChangeText({ operation, name, topic, pins, generations }: AlterBackupRequest): string {
  if (operation === ALTER_OPERATIONS.pin) return `pin ${name} created`;
  if (operation === ALTER_OPERATIONS.acceptStore) return "object store accepted";
  if (operation === ALTER_OPERATIONS.unpin) return `pin ${name} deleted`;
  if (operation === ALTER_OPERATIONS.remove) return `pins [${pins}] and generations [${generations}] deleted`;
  if (operation === ALTER_OPERATIONS.restoreTopic) return `topic ${topic} restored as ${name}`;
  if (operation !== ALTER_OPERATIONS.resumeRetention) return `unknown backup operation ${operation}`;
  return `retention resumed for ${topic === null ? "all topics" : `topic ${topic}`}`;
}

function mirrorSubjects(request: AlterMirrorRequest): string[] {
  switch (request.operation) {
    case MIRROR_OPERATIONS.mirror:
      return request.sourceTopics.map(({ name, sourceClusterId }) => `topic ${name} mirrored from ${sourceClusterId}`);
    case MIRROR_OPERATIONS.drain:
      return request.topicIds.map((topicId) => `mirrored topic ${topicId} set to draining`);
    case MIRROR_OPERATIONS.close:
      return request.topicIds.map((topicId) => `mirrored topic ${topicId} set to closing`);
    case MIRROR_OPERATIONS.fail:
      return request.failures.map(({ topicId, reason }) => `mirrored topic ${topicId} set to failed: ${reason}`);
    case MIRROR_OPERATIONS.annotate:
      return request.annotations.map((json) => `mirrored topic annotated: ${json}`);
    case MIRROR_OPERATIONS.promote:
      return request.promotions.map(({ topicId }) => `topic ${topicId} promoted${request.isForced ? " by force" : ""}`);
    default:
      return [
        ...request.acls.map((acl) => `ACL copied: ${ruleText(acl as AclRow)}`),
        ...request.removedAcls.map((acl) => `copied ACL deleted: ${ruleText(acl as AclRow)}`),
      ];
  }
}

const mirrorChanges = (request: AlterMirrorRequest, { errorCode, results }: AlterMirrorResponse): Change[] =>
  mirrorSubjects(request).map((what, at) => ({ what, errorCode: results?.[at]?.errorCode ?? errorCode }));

/** What changed, out of a request and its answer, by API key. Requests that are not here change nothing. */
const table: ReadonlyMap<number, Changes> = new Map([
  of(createTopics, ({ validateOnly }, { topics }) =>
    validateOnly ? [] : topics.map(({ name, errorCode }) => ({ what: `topic ${name} created`, errorCode })),
  ),
  of(deleteTopics, (_, { responses }) =>
    responses.map(({ name, topicId, errorCode }) => ({ what: `topic ${name ?? topicId} deleted`, errorCode })),
  ),
  of(deleteRecords, (_, { topics }) => inPartitions("records deleted in", topics)),
  of(writeTxnMarkers, (_, { markers }) =>
    markers.flatMap(({ producerId, topics }) => inPartitions(`transaction of producer ${producerId} ended in`, topics)),
  ),
  of(createAcls, ({ creations }, { results }) =>
    results.map(({ errorCode }, at) => ({ what: `ACL made: ${ruleText(rowOf(creations[at]!))}`, errorCode })),
  ),
  of(deleteAcls, (_, { filterResults }) =>
    filterResults.flatMap(({ errorCode, matchingAcls }) =>
      errorCode !== kafkaErrors.NONE
        ? [{ what: "ACLs deleted", errorCode }]
        : matchingAcls.map((acl) => {
            const { patternType: resourcePatternType = 3, ...rest } = acl;
            return { what: `ACL deleted: ${ruleText(rowOf({ ...rest, resourcePatternType }))}`, errorCode };
          }),
    ),
  ),
  of(alterConfigs, configChanges),
  of(incrementalAlterConfigs, configChanges),
  of(createPartitions, ({ validateOnly }, { results }) =>
    validateOnly
      ? []
      : results.map(({ name, errorCode }) => ({ what: `partitions added to topic ${name}`, errorCode })),
  ),
  of(deleteGroups, (_, { results }) =>
    results.map(({ groupId, errorCode }) => ({ what: `group ${groupId} deleted`, errorCode })),
  ),
  of(electLeaders, (_, { replicaElectionResults }) =>
    replicaElectionResults.flatMap(({ topic, partitionResult }) =>
      partitionResult.map(({ partitionId, errorCode }) => ({
        what: `leader elected for ${topic}-${partitionId}`,
        errorCode,
      })),
    ),
  ),
  of(skipDamaged, ({ topic, partition, validateOnly }, { ranges, errorCode }) =>
    validateOnly
      ? []
      : [{ what: `damaged offsets skipped in ${topic}-${partition}: ${describeRanges(ranges)}`, errorCode }],
  ),
  of(skipStoreCheck, ({ topic, validateOnly }, { partitions, errorCode }) =>
    validateOnly ? [] : [{ what: `object store check skipped for ${topic} [${partitions.join(",")}]`, errorCode }],
  ),
  of(demoteBroker, ({ broker, isDemoted, isForced }, { errorCode }) => {
    const demoted = isForced ? "demoted with forced elections" : "demoted";
    return [{ what: `broker ${broker} ${isDemoted ? demoted : "reinstated"}`, errorCode }];
  }),
  of(releaseSetAside, ({ topic, id }, { errorCode }) => [
    { what: `set-aside records ${id} of ${topic} released`, errorCode },
  ]),
  of(alterBackup, (request, { point, errorCode }) => {
    const where = point ? ` (restore point ${point.pointId} of cluster ${point.clusterId})` : "";
    return request.validateOnly ? [] : [{ what: backupChangeText(request) + where, errorCode }];
  }),
  of(alterMirror, mirrorChanges),
  of(alterPartitionReassignments, (_, { responses }) => inPartitions("replicas reassigned of", responses)),
  of(offsetDelete, ({ groupId }, { topics }) => inPartitions(`offsets of group ${groupId} deleted for`, topics)),
  of(alterClientQuotas, ({ validateOnly }, { entries }) =>
    validateOnly
      ? []
      : entries.map(({ entity, errorCode }) => {
          const whose = entity.map(({ entityType, entityName }) => `${entityType} ${entityName ?? "(default)"}`);
          return { what: `quotas of ${whose.join(", ")}`, errorCode };
        }),
  ),
  of(alterUserScramCredentials, ({ deletions }, { results }) =>
    results.map(({ user, errorCode }) => {
      const isDeletion = deletions.some(({ name }) => name === user);
      return { what: `password of user ${user} ${isDeletion ? "deleted" : "set"}`, errorCode };
    }),
  ),
]);

export const changesOf = (apiKey: number): Changes | null => table.get(apiKey) ?? null;
