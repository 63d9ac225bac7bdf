import type { V1Lease, V1Status } from "@kubernetes/client-node";
import { nodeClock } from "#adapters/node-clock.ts";
import { AdaptiveTimeout } from "#base/adaptive-timeout.ts";
import { type Json } from "../../ports/kubernetes.ts";
import type { ApiClient } from "./api-client.ts";
import type { ApiAnswer, ApiRequest } from "./api-request.ts";
import type { LeaseObject, LeaseRead, LeaseWatch, LeaseWrite, ReadLease } from "./lease-election.ts";
import { DEFAULT_LEASE_TIMING, type LeaseRecord, type LeaseTiming, retryMsOf } from "./lease-state.ts";

const ADDRESS_ANNOTATION = "tidemark.dev/holder-address";
const FAILOVER_ANNOTATION = "tidemark.dev/failover-seconds";
const API_VERSION = "coordination.k8s.io/v1";

type LeaseBody = Json<V1Lease>;

/** A `Lease` in a real API server. `now` gives the times that people see in it; nothing is decided by them. */
export class ApiLease implements LeaseObject {
  readonly #client: ApiClient;
  readonly #name: string;
  readonly #namespace: string;
  readonly #now: () => Date;
  readonly #retryMs: number;
  readonly #timeout = new AdaptiveTimeout(nodeClock);

  constructor(client: ApiClient, options: { namespace: string; name: string; now: () => Date; timing?: LeaseTiming }) {
    this.#client = client;
    this.#name = options.name;
    this.#namespace = options.namespace;
    this.#now = options.now;
    this.#retryMs = retryMsOf(options.timing ?? DEFAULT_LEASE_TIMING);
  }

  /** The timeout grows while requests time out: with a fixed one, a starved holder would never complete a renewal. */
  #request(request: Omit<ApiRequest, "timeoutMs">): Promise<ApiAnswer> {
    return this.#timeout.attempt(2 * this.#retryMs, (limit) => this.#client.request({ ...request, ...limit }));
  }

  get #path(): string {
    return `/apis/${API_VERSION}/namespaces/${this.#namespace}/leases`;
  }

  async read(): Promise<LeaseRead> {
    const path = `${this.#path}/${this.#name}`;
    const answer = await this.#request({ method: "GET", path });
    if (answer.status === 200) return { kind: "read", lease: leaseOf(answer.body as LeaseBody) };
    const isMissing = answer.status === 404 && (answer.body as V1Status | null)?.reason === "NotFound";
    if (isMissing) return { kind: "read", lease: null };
    return { kind: "unreachable", reason: answer.message };
  }

  /** The field selector is what the right to this one Lease asks for. */
  watch(onRecord: (record: LeaseRecord) => void): LeaseWatch {
    const { promise: isFree, resolve } = Promise.withResolvers<boolean>();
    const stream = this.#client.watch({
      path: this.#path,
      query: { fieldSelector: `metadata.name=${this.#name}` },
      silenceMsMax: 10 * this.#retryMs,
      onEvent: (type, object) => {
        if (type === "ADDED" || type === "MODIFIED") onRecord(leaseOf(object as LeaseBody).record);
        if (!isReleased(type, object as LeaseBody | undefined)) return;
        resolve(true);
        stream.close();
      },
    });
    void stream.done.then(() => resolve(false));
    return { isFree, close: () => stream.close() };
  }

  async write(record: LeaseRecord, before: ReadLease | null): Promise<LeaseWrite> {
    const body = this.#bodyOf(record, before);
    const isNew = before === null;
    return outcomeOf(
      await this.#request({
        method: isNew ? "POST" : "PUT",
        path: isNew ? this.#path : `${this.#path}/${this.#name}`,
        body,
      }),
    );
  }

  #bodyOf(record: LeaseRecord, before: ReadLease | null): LeaseBody {
    const known = before === null ? null : (before.token as LeaseBody);
    const {
      [ADDRESS_ANNOTATION]: _address,
      [FAILOVER_ANNOTATION]: _failover,
      ...annotations
    } = known?.metadata?.annotations ?? {};
    const { address, failoverMs } = record;
    const own =
      address === null ? {} : { [ADDRESS_ANNOTATION]: address, [FAILOVER_ANNOTATION]: String(failoverMs / 1000) };
    const isSameHolder = known?.spec?.holderIdentity === record.holder;
    const time = this.#now().toISOString().replace("Z", "000Z");
    const transitions = known?.spec?.leaseTransitions ?? 0;
    return {
      apiVersion: API_VERSION,
      kind: "Lease",
      metadata: {
        ...(known?.metadata ?? { name: this.#name, namespace: this.#namespace }),
        annotations: { ...annotations, ...own },
      },
      spec: {
        holderIdentity: record.holder,
        leaseDurationSeconds: Math.round(record.durationMs / 1000),
        acquireTime: isSameHolder ? (known?.spec?.acquireTime ?? time) : time,
        renewTime: time,
        leaseTransitions: isSameHolder || record.holder === "" ? transitions : transitions + 1,
      },
    };
  }
}

function isReleased(type: string | undefined, object: LeaseBody | undefined): boolean {
  if (type === "DELETED") return true;
  return (type === "ADDED" || type === "MODIFIED") && (object?.spec?.holderIdentity ?? "") === "";
}

function leaseOf(body: LeaseBody): ReadLease {
  const { holderIdentity, leaseDurationSeconds, renewTime } = body.spec ?? {};
  const durationMs = (leaseDurationSeconds ?? DEFAULT_LEASE_TIMING.durationMs / 1000) * 1000;
  const annotatedMs = Number(body.metadata?.annotations?.[FAILOVER_ANNOTATION]) * 1000;
  const record: LeaseRecord = {
    holder: holderIdentity ?? "",
    address: body.metadata?.annotations?.[ADDRESS_ANNOTATION] ?? null,
    durationMs,
    failoverMs: annotatedMs > 0 ? Math.min(annotatedMs, durationMs) : durationMs,
    renewed: renewTime ?? "",
  };
  return { record, token: body };
}

function outcomeOf({ status, message }: ApiAnswer): LeaseWrite {
  if (status === 200 || status === 201) return { kind: "written" };
  if (status === 409) return { kind: "lost" };
  return { kind: "unknown", reason: message };
}
