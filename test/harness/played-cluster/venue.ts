import { Semaphore } from "#base/semaphore.ts";
import type { Address } from "#ports/network.ts";
import type { ApiClient } from "../../../operator/adapters/kubernetes/api-client.ts";
import type { ApiRequest } from "../../../operator/adapters/kubernetes/api-request.ts";
import { objectPath } from "../../../operator/adapters/kubernetes/paths.ts";
import type { ObjectReference } from "../../../operator/ports/kubernetes.ts";
import { conditionOf } from "../../../operator/reconcilers/conditions.ts";
import type { ClusterResource } from "../../../operator/specs/custom-resources.ts";
import { until } from "../kubernetes/shell.ts";

/** Where brokers are played: beside operators that are processes of this machine, or pods of a Kubernetes. */
export interface Venue {
  readonly client: ApiClient;
  /** The address at which operators and the API server reach this program. */
  readonly host: string;
  /** Where the operators' Service sends the next connection. */
  service(): Address;
  active(): Promise<{ readonly address: Address }>;
}

/** @throws Error with the API server's words, unless it did as it was asked. */
export async function call(
  { client }: Pick<Venue, "client">,
  request: Omit<ApiRequest, "timeoutMs">,
): Promise<unknown> {
  const { status, body, message } = await client.request({ ...request, timeoutMs: 60_000 });
  if (status < 200 || status > 299) throw new Error(`${request.method} ${request.path}: ${message}`);
  return body;
}

/** Waits until a condition of a Cluster or Topic has this reason. */
export function whenSaid(
  venue: Venue,
  resource: ObjectReference,
  { type, reason }: { type: string; reason: string },
): Promise<true> {
  const isSaid = async (): Promise<boolean> => {
    const said = conditionOf(
      (await call(venue, { method: "GET", path: objectPath(resource) })) as ClusterResource,
      type,
    );
    if (said?.reason === reason) return true;
    throw new Error(`it says ${said?.reason}: ${said?.message}`);
  };
  return until(`${resource.kind} ${resource.name} says ${reason}`, isSaid, { limitMs: 180_000, stepMs: 50 });
}

/** Does `work` for the numbers below `count`, a few at a time. */
export function forNumbers<Result>(count: number, work: (number: number) => Promise<Result>): Promise<Result[]> {
  const semaphore = new Semaphore(4);
  return Promise.all(Array.from({ length: count }, (_, number) => semaphore.pass(() => work(number))));
}
