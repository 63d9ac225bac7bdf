import type { V1Pod } from "@kubernetes/client-node";
import { fieldsOf } from "../../../ports/kubernetes.ts";
import type { SpecContext } from "../../../specs/context.ts";
import { namesOf } from "../../../specs/naming.ts";
import { placeholderOf } from "../../../specs/placeholder.ts";
import { type Action, identityOf, PLACEHOLDER_KEY } from "../actions/actions.ts";
import type { Successor } from "../actions/successor.ts";
import { isApplied } from "../components/component-writer.ts";
import type { ClusterObserved } from "../observation/cluster-observed.ts";
import { type Situation, type Step, working } from "./replacement-step.ts";

/*
 * A node autoscaler adds a node only for a pending pod, but a broker's pod is pending only after its volume is deleted.
 * So a placeholder pod requests the node first.
 */

export function placeholderActions(
  { placeholder: { statefulSet, pod }, nodes }: ClusterObserved,
  context: SpecContext,
  { placeholder: request, nextClaim }: Pick<Step, "placeholder" | "nextClaim">,
): Action[] {
  if (request === "keep") return [];
  const desired = request && placeholderOf(context, request);
  if (statefulSet === null) return desired ? [{ kind: "apply", key: PLACEHOLDER_KEY, object: desired }] : [];
  // A StatefulSet neither updates a pending pod nor moves a pod off a cordoned node, so it is recreated.
  const nodeName = fieldsOf<V1Pod>(pod).spec?.nodeName;
  const isNodeUnusable = nodes.all?.some(({ name, acceptsBrokers }) => name === nodeName && !acceptsBrokers) === true;
  if (desired !== undefined && isApplied(desired, statefulSet) && !isNodeUnusable) return [];
  const { name } = statefulSet.metadata;
  const says = `Deleted StatefulSet ${name}, whose pod requested a node for a broker.`;
  const proof = nextClaim !== undefined && !isNodeUnusable && { successor: nextClaim };
  return [{ kind: "delete", key: `StatefulSet ${name}`, object: identityOf(statefulSet), says, ...proof }];
}

/**
 * The placeholder keeps brokers off its node, so it stays only until a broker may need that node. A step's actions
 * create a broker or move one, and therefore wait until the placeholder is gone. It stays while the API
 * server rejects that broker's PVC, because an autoscaler would otherwise remove the node and add it again forever.
 */
export function withPlaceholder({ placeholder, pods, outdated }: Situation, step: Step): Step {
  const remaining = placeholder.statefulSet ?? placeholder.pod;
  if (remaining === null || step.placeholder !== undefined) return step;
  const isNodeNeeded = pods.some(({ waitsFor }) => waitsFor === "Unschedulable");
  const [action] = step.actions ?? [];
  if (action !== undefined) {
    const message = `Waiting for the deletion of ${remaining.kind} ${remaining.metadata.name}.`;
    return { ...step, ...working(message), actions: [], nextClaim: isNodeNeeded ? undefined : nextClaimOf(action) };
  }
  return isNodeNeeded || outdated.length === 0 ? step : { ...step, placeholder: "keep" };
}

function nextClaimOf(action: Action): Successor | undefined {
  if (action.kind === "delete") return action.successor;
  // The creation is reversible, so it needs no proof where a webhook rejects dry runs.
  return action.kind === "create" ? { object: action.object, freedQuota: {}, hasPrecedent: true } : undefined;
}

/** A sentence about a requested placeholder, or "". */
export function placeholderNote({ cluster, memory }: ClusterObserved, { placeholder }: Step): string {
  if (placeholder === undefined || placeholder === "keep") return "";
  const name = namesOf(cluster.metadata.name).placeholder;
  const refusal = memory.refusals.get(PLACEHOLDER_KEY);
  return refusal === undefined
    ? ` If you use a node autoscaler, the pod of StatefulSet ${name} requests the node.`
    : ` StatefulSet ${name}, which requests the node from a node autoscaler, was rejected: ${refusal}.`;
}
