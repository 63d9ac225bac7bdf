import { sleep } from "#base/clock.ts";
import { kafkaErrorName } from "#base/error-codes.ts";
import { produce } from "#protocol/apis/00-produce.ts";
import { alterMirror, MIRROR_OPERATIONS } from "#protocol/apis/32050-alter-mirror.ts";
import { appendMirrored } from "#protocol/apis/32051-append-mirrored.ts";
import type { ClusterClient } from "./cluster-client.ts";
import { Routes } from "./routes.ts";

export const SOURCE = { sourceClusterId: "source", sourceTopicId: "5".repeat(32) } as const;
const TIMEOUT_MS = 1200;
const RETRY_MS = 80;

/** The fields of one partition in AppendMirrored. Without `expectedLogEnd`, the request only asks for the log end. */
export interface MirroredAppend {
  readonly partition: number;
  readonly expectedLogEnd?: number;
  readonly records?: Uint8Array;
  readonly gapEnd?: number;
  readonly sourceLogStart?: number;
  readonly sourceHighWatermark?: number;
}

/** The requests about one mirrored topic. Each is sent once, and its result is null without a response. */
export class MirrorClient {
  /** The last failure, for the message of a run that does not finish. */
  state = "has sent nothing";
  readonly #client: ClusterClient;
  readonly #routes: Routes;
  readonly #topic: string;

  constructor(client: ClusterClient, topic: string) {
    this.#client = client;
    this.#routes = new Routes(client);
    this.#topic = topic;
  }

  /** Whether the operation has succeeded. */
  async alter(operation: keyof typeof MIRROR_OPERATIONS, fields: object): Promise<boolean> {
    const connection = await this.#client.anyConnection();
    const body = { ...fields, operation: MIRROR_OPERATIONS[operation], timeoutMs: TIMEOUT_MS };
    const response = await connection?.ask(alterMirror, 0, body as never);
    connection?.close();
    return this.#succeeded(`AlterMirror ${operation}`, response?.results[0] ?? response);
  }

  async append(append: MirroredAppend, { isClosing = false } = {}) {
    const { sourceClusterId, sourceTopicId } = SOURCE;
    const topics = [{ name: this.#topic, sourceTopicId, partitions: [{ records: null, ...append }] }];
    const body = { timeoutMs: TIMEOUT_MS, sourceClusterId, isClosing, topics };
    const response = await (await this.#leader(append.partition))?.ask(appendMirrored, 0, body as never);
    const result = response?.topics[0]?.partitions[0] ?? null;
    await this.#succeeded("AppendMirrored", result);
    return result;
  }

  async produce(partition: number, records: Uint8Array) {
    const topicData = [{ name: this.#topic, partitionData: [{ index: partition, records }] }];
    const body = { transactionalId: null, acks: -1, timeoutMs: TIMEOUT_MS, topicData };
    const response = await (await this.#leader(partition))?.ask(produce, 11, body as never);
    const result = response?.responses[0]?.partitionResponses[0] ?? null;
    await this.#succeeded("Produce", result);
    return result;
  }

  /** Steps 2 to 4 of a promotion. False if a step has failed, or `continues` has interrupted the promotion. */
  async promote(
    { topicId, partitionCount }: { topicId: string; partitionCount: number },
    { isForced, continues }: { isForced: boolean; continues: () => boolean },
  ): Promise<boolean> {
    if (!(await this.alter("close", { topicIds: [topicId] }))) return false;
    const closedLogs = [];
    for (let partition = 0; partition < partitionCount; partition++) {
      const close = () => this.append({ partition }, { isClosing: true });
      // The first attempt may only open the connection.
      const closed = continues() ? ((await close()) ?? (await close())) : null;
      if (closed?.errorCode !== 0) return false;
      closedLogs.push({ leaderEpoch: closed.leaderEpoch, logEnd: closed.logEnd });
    }
    return continues() && (await this.alter("promote", { promotions: [{ topicId, closedLogs }], isForced }));
  }

  #leader(partition: number) {
    return this.#routes.to({ kind: "leader", topic: this.#topic, partition });
  }

  /** After a failure it waits, so that callers can retry at once. */
  async #succeeded(request: string, result: { errorCode: number; errorMessage: string | null } | null | undefined) {
    if (result?.errorCode === 0) return true;
    this.state = `${request}: ${result ? `${kafkaErrorName(result.errorCode)} ${result.errorMessage}` : "no response"}`;
    this.#client.refreshSoon();
    await sleep(this.#client.process.clock, RETRY_MS);
    return false;
  }
}
