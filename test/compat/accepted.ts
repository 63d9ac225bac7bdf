import { breaches } from "../../operator/resources/check.ts";
import { asWritten } from "../../operator/resources/read.ts";
import { clusterCases } from "../crds/cases/cluster.ts";
import { topicCases } from "../crds/cases/topic.ts";
import { userCases } from "../crds/cases/user.ts";
import type { Kind } from "../harness/kubernetes/case.ts";
import { objectOf, schemaAsWritten } from "../crds/judge.ts";
import type { Surface } from "./surface.ts";

interface Accepted {
  readonly kind: Kind;
  readonly name: string;
  readonly spec: unknown;
}

/** What is wrong with it now, or null. */
function refusalOf({ kind, name, spec }: Accepted): string | null {
  const [breach] = breaches(schemaAsWritten(kind), asWritten(objectOf(kind, name, spec) as never));
  return breach === undefined ? null : `refused: ${breach.path} ${breach.says}`;
}

/**
 * Custom resources that the released rules took. Rules are no text to compare: the same objects are judged anew, by the
 * rules in TypeScript, which `make test-crds` holds equal to those of the API server.
 */
export function acceptedSurface(released: Surface | null): Surface {
  if (released !== null) {
    const judged = Object.entries(released.facts).map(([name, was]) => {
      return [name, refusalOf(JSON.parse(was) as Accepted) ?? was];
    });
    return { facts: Object.fromEntries(judged) as Record<string, string>, demands: {} };
  }
  const taken = [...clusterCases, ...topicCases, ...userCases].filter(
    (one) => one.refused === undefined && !one.localDiffers,
  );
  const facts = taken.map(({ kind, says, name = "a", spec }) => {
    return [`${kind} taken: ${says}`, JSON.stringify({ kind, name, spec } satisfies Accepted)];
  });
  return { facts: Object.fromEntries(facts) as Record<string, string>, demands: {} };
}
