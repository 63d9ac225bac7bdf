import { kafkaErrors } from "#base/error-codes.ts";
import { isInternalTopic } from "#contract/internal-topics.ts";
import type { FoundTransactions } from "../../transactions/coordinator.ts";
import type { TopicPartition } from "../../transactions/partition-set.ts";
import {
  type AddPartitionsToTxnRequest,
  type AddPartitionsToTxnResponse,
  addPartitionsToTxn,
} from "#protocol/apis/24-add-partitions-to-txn.ts";
import { clusterDenial } from "../shared/cluster-authorization.ts";
import type { BrokerContext } from "../../context/context.ts";
import { type Call, handler } from "../handler.ts";
import { topicByName } from "../shared/leaders.ts";
import { findTransactions, errorForVersion } from "./transaction-calls.ts";

/*
 * AddPartitionsToTxn: 0–5, at the coordinator of the transactional id.
 *
 * Behaviour: up to v3 a client names the partitions to which its transaction will write. From v4 on a broker does so
 * for a client of version 2 of the protocol, or has it looked up whether the transaction has them. Answered when the
 * partitions are committed to `__transaction_state`. If one of them cannot be added, none is: the others get
 * OPERATION_NOT_ATTEMPTED.
 */

type Topics = AddPartitionsToTxnRequest["v3AndBelowTopics"];
type TopicResults = AddPartitionsToTxnResponse["resultsByTopicV3AndBelow"];
type Transaction = AddPartitionsToTxnRequest["transactions"][number];

const FOR_BROKERS_SINCE = 4;
const FENCED_SINCE = 2;

function add(request: AddPartitionsToTxnRequest, call: Call<AddPartitionsToTxnResponse>, broker: BrokerContext): void {
  if (call.header.apiVersion >= FOR_BROKERS_SINCE) return addForBrokers(request, call, broker);
  const version = call.header.apiVersion;
  const { v3AndBelowTransactionalId: transactionalId, v3AndBelowTopics: topics } = request;
  const answer = (codeOf: (at: TopicPartition) => number): void =>
    call.answer({
      throttleTimeMs: 0,
      resultsByTransaction: [],
      resultsByTopicV3AndBelow: resultsOf(topics, (at) =>
        errorForVersion(codeOf(at), { version, since: FENCED_SINCE }),
      ),
    });
  const found = findTransactions({ broker, call, operation: "WRITE" }, transactionalId);
  if (found.kind === "refused") return answer(() => found.errorCode);
  const denied = new Set(
    topics.map(({ name }) => name).filter((name) => isInternalTopic(name) || !call.may("WRITE", "TOPIC", name)),
  );
  const problems = problemsOf(broker, topics, denied);
  if (problems !== null) return answer(problems);
  const producer = { producerId: request.v3AndBelowProducerId, producerEpoch: request.v3AndBelowProducerEpoch };
  const event = { kind: "add", producer, partitions: partitionsOf(topics), version: 0 } as const;
  const reply = ({ errorCode }: { errorCode: number }): void => answer(() => errorCode);
  found.partition.ask(transactionalId, event, { waitsForMarkers: true, reply });
}

function addForBrokers(
  { transactions }: AddPartitionsToTxnRequest,
  call: Call<AddPartitionsToTxnResponse>,
  broker: BrokerContext,
): void {
  const denial = clusterDenial(call, "CLUSTER_ACTION");
  const answer = (errorCode: number, resultsByTransaction: AddPartitionsToTxnResponse["resultsByTransaction"]): void =>
    call.answer({ throttleTimeMs: 0, errorCode, resultsByTransaction, resultsByTopicV3AndBelow: [] });
  if (denial !== null) return answer(denial.errorCode, []);
  const results = transactions.map(async (transaction) => {
    const codeOf = await codesOf(broker, transaction);
    return { transactionalId: transaction.transactionalId, topicResults: resultsOf(transaction.topics, codeOf) };
  });
  // The connection's next request does not wait for this one.
  Promise.all(results).then(
    (all) => answer(0, all),
    (error: unknown) => call.fail(error),
  );
}

type CodeOf = (at: TopicPartition) => number;

function codesOf(broker: BrokerContext, transaction: Transaction): Promise<CodeOf> {
  const { transactionalId, producerId, producerEpoch, verifyOnly, topics } = transaction;
  const found: FoundTransactions = transactionalId === "" ? NAMELESS : broker.transactions.find(transactionalId);
  if (found.kind === "refused") return Promise.resolve(() => found.errorCode);
  const problems = problemsOf(broker, topics, NO_NAMES);
  if (problems !== null) return Promise.resolve(problems);
  const producer = { producerId, producerEpoch };
  const partitions = partitionsOf(topics);
  if (verifyOnly) {
    return new Promise((resolve) => {
      found.partition.verify(transactionalId, { producer, partitions }, (codes) => {
        if (codes.includes(0)) broker.transactions.stalled.onVerification(producerId, partitions);
        const byName = new Map(partitions.map((at, index) => [nameOf(at), codes[index] ?? 0]));
        resolve((at) => byName.get(nameOf(at)) ?? 0);
      });
    });
  }
  return new Promise((resolve) => {
    const event = { kind: "add", producer, partitions, version: 2 } as const;
    const reply = ({ errorCode }: { errorCode: number }): void => resolve(() => errorCode);
    found.partition.ask(transactionalId, event, { waitsForMarkers: false, reply });
  });
}

const NAMELESS = { kind: "refused", errorCode: kafkaErrors.INVALID_REQUEST } as const;
const NO_NAMES: ReadonlySet<string> = new Set();

/** Null when every partition may be added. */
function problemsOf(broker: BrokerContext, topics: Topics, denied: ReadonlySet<string>): CodeOf | null {
  const problemOf = ({ topic, partition }: TopicPartition): number => {
    if (denied.has(topic)) return kafkaErrors.TOPIC_AUTHORIZATION_FAILED;
    const row = topicByName(broker, topic).topic;
    const isThere = row !== undefined && broker.image.partitions(row.topicId)[partition] !== undefined;
    return isThere ? 0 : kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION;
  };
  if (partitionsOf(topics).every((at) => problemOf(at) === 0)) return null;
  return (at) => problemOf(at) || kafkaErrors.OPERATION_NOT_ATTEMPTED;
}

const partitionsOf = (topics: Topics): TopicPartition[] =>
  topics.flatMap(({ name, partitions }) => partitions.map((partition) => ({ topic: name, partition })));

const nameOf = ({ topic, partition }: TopicPartition): string => `${topic} ${partition}`;

const resultsOf = (topics: Topics, codeOf: CodeOf): TopicResults =>
  topics.map(({ name, partitions }) => ({
    name,
    resultsByPartition: partitions.map((partitionIndex) => ({
      partitionIndex,
      partitionErrorCode: codeOf({ topic: name, partition: partitionIndex }),
    })),
  }));

export const addPartitionsToTxnHandler = handler(addPartitionsToTxn, { served: { min: 0, max: 5 } }, add);
