import type { ClusterControl } from "../../../ports/cluster-control.ts";
import type { Failed, Kind, Kubernetes, KubernetesObject, Outcome } from "../../../ports/kubernetes.ts";
import { matches } from "../../../specs/matches.ts";
import { problemOf } from "../../admin-outcome.ts";
import { askToMove } from "../../reassignment-requests.ts";
import type { Action } from "./actions.ts";
import { type ApplyMemory, stamped } from "./apply-memory.ts";
import { createClaim } from "./create-claim.ts";
import { objectionTo } from "./successor.ts";

export interface Executor {
  readonly kubernetes: Kubernetes;
  readonly applied: ApplyMemory;
  /** The object as it was last seen; null when it is not there. */
  readonly observed: (object: KubernetesObject) => KubernetesObject | null;
  readonly control: ClusterControl;
}

/** What came of one action. `nothing`: it was as asked already. */
export type Done =
  | { readonly kind: "nothing" }
  /** The object has changed since the plan read it. Its watch triggers the next reconcile. */
  | { readonly kind: "stale" }
  /** `says`: for people, of what was applied or deleted; null: conditions tell of it. */
  | { readonly kind: "done"; readonly says: string | null; readonly remaining?: number | null }
  | { readonly kind: "failed"; readonly message: string; readonly isRefused: boolean }
  /** The object was not deleted, because the API server rejects its successor. */
  | { readonly kind: "kept"; readonly message: string };

const failed = ({ kind, message }: Failed): Done => ({
  kind: "failed",
  message,
  isRefused: kind === "refused" || kind === "notFound",
});

function outcomeOf(outcome: Outcome<unknown>, says: string | null): Done {
  return outcome.kind === "done" ? { kind: "done", says } : failed(outcome);
}

/** Does one thing; of what need not be done nothing is written. */
export async function execute(action: Action, executor: Executor): Promise<Done> {
  const { kubernetes, control } = executor;
  switch (action.kind) {
    case "apply":
      return applyObject(action, executor);
    case "releaseRetained":
      return outcomeOf(await kubernetes.releaseRetained(action.object), null);
    case "create":
      return createObject(action, executor);
    case "patch":
      return outcomeOf(await kubernetes.patch(action.object, action.patch), action.says ?? null);
    case "delete":
      return deleteObject(action, kubernetes);
    case "ask": {
      const response = await control.admin(action.request);
      const problem = problemOf(response);
      if (problem === null) return { kind: "done", says: null };
      return { kind: "failed", message: problem, isRefused: response.kind !== "failed" };
    }
    case "move": {
      const { problem, remaining } = await askToMove(control, action.request);
      if (problem !== null) return { kind: "failed", message: problem, isRefused: true };
      return { kind: "done", says: null, remaining };
    }
  }
}

async function deleteObject(
  { object, isOrphaning, successor, isPostponed, says }: Extract<Action, { kind: "delete" }>,
  kubernetes: Kubernetes,
): Promise<Done> {
  const objection = successor === undefined ? null : await objectionTo(successor, kubernetes);
  if (objection?.kind === "refused") {
    const checked = successor?.object.kind === object.kind ? "one" : successor?.object.kind;
    const why = `the check of the new ${checked} failed: ${objection.message}`;
    return { kind: "kept", message: `the old ${object.kind} is kept, because ${why}` };
  }
  if (objection !== null) return failed(objection);
  if (isPostponed === true) return { kind: "nothing" };
  const outcome = await kubernetes.delete(object, isOrphaning === true ? { propagation: "orphan" } : undefined);
  // The object is already gone, or its name belongs to another object.
  if (outcome.kind === "notFound" || outcome.kind === "conflict") return { kind: "nothing" };
  return outcomeOf(outcome, says);
}

/**
 * What a StatefulSet makes as well: being later than it is no failure, nor is lacking the right, which installations
 * with roles of their own may not give yet.
 */
async function createObject(
  { object, isRequired, sizeMin }: Extract<Action, { kind: "create" }>,
  { kubernetes }: Executor,
): Promise<Done> {
  const { outcome, says } = await createClaim({ object, sizeMin }, kubernetes);
  if (outcome.kind === "conflict") return adopt(object, kubernetes);
  const hasNoRight = outcome.kind === "refused" && outcome.message.includes(" cannot create resource ");
  return hasNoRight && isRequired !== true ? { kind: "nothing" } : outcomeOf(outcome, says);
}

/** One that a person made, or a backup restored, without the labels by which we find it. */
async function adopt({ kind, metadata }: KubernetesObject, kubernetes: Kubernetes): Promise<Done> {
  const reference = { kind: kind as Kind, namespace: metadata.namespace ?? "", name: metadata.name };
  const present = await kubernetes.get(reference);
  if (present.kind !== "done" || matches(metadata.labels, present.value.metadata.labels)) return { kind: "nothing" };
  const { uid = "" } = present.value.metadata;
  return outcomeOf(await kubernetes.patch({ ...reference, uid }, { metadata: { labels: metadata.labels } }), null);
}

async function applyObject(
  { object, ifVersion }: Extract<Action, { kind: "apply" }>,
  executor: Executor,
): Promise<Done> {
  const wanted = stamped(object);
  const observed = executor.observed(object);
  if (!executor.applied.needsApply(wanted, observed)) return { kind: "nothing" };
  const precondition = ifVersion === undefined ? {} : { resourceVersion: ifVersion };
  const outcome = await executor.kubernetes.apply({ ...wanted, metadata: { ...wanted.metadata, ...precondition } });
  if (outcome.kind === "conflict" && ifVersion !== undefined) return { kind: "stale" };
  if (outcome.kind !== "done") return failed(outcome);
  executor.applied.applied(wanted, outcome.value);
  const verb = observed === null ? "Made" : "Changed";
  return { kind: "done", says: `${verb} ${object.kind} ${object.metadata.name}.` };
}
