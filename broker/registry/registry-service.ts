import type { AttemptStamp } from "#base/attempt-fence.ts";
import { sleep } from "#base/clock.ts";
import { NO_EPOCH } from "#base/ids.ts";
import { can, TENANT_LIMITS } from "#contract/abilities.ts";
import { isUserTopic, SCHEMAS_TOPIC } from "#contract/internal-topics.ts";
import { lossResultOf } from "#contract/loss-check.ts";
import {
  changesRegistry,
  type RegistryCaller,
  RegistryErrorCode,
  type RegistryRequest,
  type RegistryResponse,
  registryFailure,
  type ThreadCharge,
} from "#contract/registry.ts";
import { isPending } from "#contract/restore.ts";
import type { PartitionRow, TopicRow } from "#contract/rows.ts";
import {
  DECLARATION_MS_MAX,
  type DeclarationResult,
  OLD_BROKERS,
  type SchemaDeclaration,
} from "#contract/schema-declaration.ts";
import { forwardSchemaRequest } from "#protocol/apis/32041-forward-schema-request.ts";
import type { SchemaWorker } from "#schemas/job-types.ts";
import type { StatePool } from "../client-state/state-pool.ts";
import type { HostedRegistry } from "../context/broker-parts.ts";
import type { BrokerContext } from "../context/context.ts";
import { LedPartitions } from "../coordination/led-partitions.ts";
import { leaderOf, unlessMoved } from "../peers/partition-leader.ts";
import { subjectAccessOf } from "../security/subject-access.ts";
import { declare } from "./declaration.ts";
import { isKnownOperation, orFailure } from "./execute.ts";
import { type LeaderResponse, RegistryPartition, type RegistryPorts, unavailable } from "./registry-partition.ts";
import { checkSubmitted } from "./submission.ts";

const RETRY_MS_MAX = 10_000;
const FIRST_BACKOFF_MS = 10;
const BACKOFF_MS_MAX = 250;
/** A change can wait for its schema to be parsed and compared, and then for its commit. */
const RESPONSE_MS_MAX = 10_000;
/** These have the same result when they are executed twice. */
const REPEATABLE_CHANGES: readonly string[] = [
  "register",
  "setConfig",
  "setNormalize",
  "setMode",
  "acceptLoss",
  "deleteContext",
  "declareLevel",
];

export interface RegistryParts {
  readonly broker: BrokerContext;
  readonly worker: SchemaWorker;
  readonly memory: StatePool;
  onBug(error: unknown): void;
}

interface Forwarded {
  readonly request: RegistryRequest;
  readonly caller: RegistryCaller;
  /** Absent for a read. */
  readonly stamp?: AttemptStamp | undefined;
}

/** One broker's part of the schema registry: it forwards requests to the leader, and is the leader when elected. */
export class RegistryService implements HostedRegistry {
  readonly #broker: BrokerContext;
  readonly #onBug: RegistryParts["onBug"];
  readonly #led: LedPartitions<RegistryPartition>;
  #isStopped = false;
  #hasReportedUserTopic = false;

  constructor({ broker, worker, memory, onBug }: RegistryParts) {
    this.#broker = broker;
    this.#onBug = onBug;
    const { clock, logger, deadlines, replicas, brokerId } = broker;
    const rewriteBytesMin = (): number => Number(this.#topic()?.config["segment.bytes"] ?? Number.POSITIVE_INFINITY);
    const rewriteDeleteDelayMs = (): number => broker.config().rewriteDeleteDelayMs;
    const history: RegistryPorts["history"] = () => this.#history();
    const ports = { clock, logger, deadlines, memory, worker, onBug, rewriteBytesMin, rewriteDeleteDelayMs, history };
    const rows = () => {
      const row = this.#row();
      return row === undefined ? [] : [{ ...row, isLedHere: row.leader === brokerId }];
    };
    const replica = (partition: number) => replicas.getByName(SCHEMAS_TOPIC, partition);
    const partitionCount = (): number => rows().length;
    this.#led = new LedPartitions({ rows, partitionCount, replica }, (term) => new RegistryPartition(ports, term));
  }

  onRows(): void {
    this.#led.refresh();
    this.#led.get(0)?.checkFloor();
  }

  stop(): void {
    this.#isStopped = true;
    this.#led.end();
  }

  async ask(request: RegistryRequest, caller: RegistryCaller, charge?: ThreadCharge): Promise<RegistryResponse> {
    const { clock } = this.#broker;
    const invalid = "schema" in request ? await orFailure(() => checkSubmitted(request.schema)) : undefined;
    if (invalid !== undefined) return invalid;
    const isRepeatable = !changesRegistry(request) || REPEATABLE_CHANGES.includes(request.operation);
    const series = changesRegistry(request) ? this.#broker.newAttemptSeries() : null;
    const untilMs = clock.monotonic() + RETRY_MS_MAX;
    for (let backoffMs = FIRST_BACKOFF_MS; ; backoffMs = Math.min(2 * backoffMs, BACKOFF_MS_MAX)) {
      const stamp = series?.stampFor(this.#row()?.leaderEpoch ?? NO_EPOCH);
      const { retry, threadMs, ...response } = await this.#attempt({ request, caller, stamp });
      if (retry === "unknown") series?.giveUp();
      if (threadMs !== undefined) charge?.(threadMs);
      if (retry === "unknown" && !isRepeatable) {
        return unavailable("its leader did not confirm the deletion; check whether it took effect before you retry");
      }
      if (retry === undefined || this.#isStopped || clock.monotonic() + backoffMs >= untilMs) return response;
      await sleep(clock, backoffMs);
    }
  }

  async declare(declaration: SchemaDeclaration): Promise<DeclarationResult> {
    const { clock, image } = this.#broker;
    if (!image.brokers().every((row) => can(row, TENANT_LIMITS))) return OLD_BROKERS;
    if (isPending(image.restore) || this.#topic()?.restore !== undefined) {
      return { problem: { kind: "restore", message: "The registry's schemas have not been restored yet." } };
    }
    const { namespace, acls } = declaration;
    // An ACL can name only users and groups.
    const caller = { principal: `Namespace:${namespace}`, host: "", tenant: { namespace, acls } };
    const untilMs = clock.monotonic() + DECLARATION_MS_MAX;
    let threadMs = 0;
    const charge = (ms: number): void => void (threadMs += ms);
    const result = await declare(declaration, async (request) =>
      clock.monotonic() < untilMs ? this.ask(request, caller, charge) : unavailable("it responds too slowly; retry"),
    );
    return { ...result, threadMs };
  }

  async respond(message: Uint8Array): Promise<Uint8Array> {
    // The fields are not checked: only brokers of the cluster send them.
    return encode(await this.#respondHere(decode<Forwarded>(message)));
  }

  async #attempt(forwarded: Forwarded): Promise<LeaderResponse> {
    const broker = this.#broker;
    const topic = this.#topic();
    if (topic === undefined) return this.#createTopic();
    if (isUserTopic(topic)) return this.#reportUserTopic();
    const leader = leaderOf(broker, topic.topicId, 0);
    if (leader === null || leader === "gone") return unavailable(`${SCHEMAS_TOPIC} has no leader; retry`, "unchanged");
    if (leader === broker.brokerId) return this.#respondHere(forwarded);
    // A leader of 0.7.0 would ignore the namespace's ACLs.
    if (forwarded.caller.tenant !== undefined && !can(broker.image.broker(leader) ?? {}, TENANT_LIMITS)) {
      return unavailable("its leader runs an older version; upgrade it");
    }
    const body = { message: encode(forwarded) };
    const lane = laneOf(forwarded.request);
    const asking = broker.ask(leader, {
      api: forwardSchemaRequest,
      version: 0,
      body,
      timeoutMs: RESPONSE_MS_MAX,
      lane,
    });
    const asked = await unlessMoved(broker, { topic: topic.topicId, partition: 0, leader }, asking);
    if (asked.kind === "answered") {
      if (asked.body.errorCode === 0) return decode(asked.body.message);
      const problem = `it is not enabled on broker ${leader}, which leads ${SCHEMAS_TOPIC}; enable it there`;
      return unavailable(problem, "unchanged");
    }
    const retry = asked.kind === "unsent" ? "unchanged" : "unknown";
    return unavailable(`its leader, broker ${leader}, does not respond; retry`, retry);
  }

  async #respondHere({ request, caller, stamp }: Forwarded): Promise<LeaderResponse> {
    const { access } = this.#broker;
    const partition = this.#led.get(0);
    if (partition === undefined || access?.isReady === false) {
      return unavailable("its leader is changing; retry", "unchanged");
    }
    if (!isKnownOperation(request.operation)) return unavailable("its leader runs an older version; upgrade it");
    try {
      let threadMs = 0;
      const charge = (ms: number): void => void (threadMs += ms);
      const permissions = subjectAccessOf(this.#broker, caller, partition.creatorOf);
      const response = await partition.respond(request, permissions, { charge, stamp });
      return threadMs > 0 ? { ...response, threadMs } : response;
    } catch (error) {
      this.#onBug(error);
      return registryFailure(RegistryErrorCode.internal, "The schema registry failed; see the log of its leader.");
    }
  }

  async #createTopic(): Promise<LeaderResponse> {
    const { image, autoCreator } = this.#broker;
    if (image.brokers().length > 0) await autoCreator.create([SCHEMAS_TOPIC]);
    return unavailable(`${SCHEMAS_TOPIC} cannot be created yet; check that all brokers are running`, "unchanged");
  }

  #reportUserTopic(): LeaderResponse {
    const problem =
      `the topic ${SCHEMAS_TOPIC} lacks the registry's settings; delete the topic if an application created it, ` +
      "or else set cleanup.policy=delete, retention.ms=-1, retention.bytes=-1, flush.messages=1 and " +
      "unclean.leader.election.enable=false";
    if (!this.#hasReportedUserTopic) this.#broker.logger.error("schema registry not loaded", { problem });
    this.#hasReportedUserTopic = true;
    return unavailable(problem);
  }

  #topic(): TopicRow | undefined {
    return this.#broker.image.topicByName(SCHEMAS_TOPIC);
  }

  #row(): PartitionRow | undefined {
    const topic = this.#topic();
    return topic === undefined || isUserTopic(topic) ? undefined : this.#broker.image.partitions(topic.topicId)[0];
  }

  #history(): ReturnType<RegistryPorts["history"]> {
    const { clusterId, image } = this.#broker;
    const row = this.#row();
    return {
      clusterId,
      isRestored: image.restore !== null && !isPending(image.restore),
      // The row keeps the check for longer than the epoch.
      lossyEpoch: Math.max(row?.lossyEpoch ?? NO_EPOCH, row?.lossCheck?.leaderEpoch ?? NO_EPOCH),
      isLossDisproved: row !== undefined && lossResultOf(row) === "none",
    };
  }
}

/** Responses on one connection are in order, so consumers' requests for ids must not wait behind others. */
function laneOf(request: RegistryRequest): string {
  if (request.operation === "getById" || request.operation === "getByGuid") return "schema ids";
  return changesRegistry(request) ? "schema changes" : "schema reads";
}

const encode = (message: object): Uint8Array => Buffer.from(JSON.stringify(message));
const decode = <Message>(bytes: Uint8Array): Message => JSON.parse(new TextDecoder().decode(bytes)) as Message;
