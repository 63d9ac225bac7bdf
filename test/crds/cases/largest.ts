import { until } from "#testing/until.ts";
import type { Schema } from "../../../operator/resources/schema.ts";
import { SPEC_SCHEMAS } from "../../../operator/resources/unknown-fields.ts";
import type { Value } from "../../harness/kubernetes/case.ts";
import { pathOf, replaceSchema, schemaOf } from "../../harness/kubernetes/installed.ts";
import { faultOf, objectOf } from "../judge.ts";
import type { Behaviour } from "./behaviour.ts";
import { loose } from "./ratcheting.ts";

/** Has every field, and the maximum number of objects in every list. The policy reads no other value. */
function largestOf({ items, maxItems, properties }: Schema): unknown {
  if (items?.properties !== undefined) return Array.from({ length: maxItems! }, () => largestOf(items));
  if (properties === undefined) return 0;
  return Object.fromEntries(Object.entries(properties).map(([key, part]) => [key, largestOf(part)]));
}

/** The API server ignores the policy if an expression exceeds CEL's cost limit, and would then accept the typo. */
export const largest: Behaviour = {
  says: "a typo is rejected in the largest Cluster that the schema allows",
  async judge(server) {
    const create = (spec: Value) =>
      server.call({ method: "POST", path: `${pathOf("Cluster")}?dryRun=All`, body: objectOf("Cluster", "a", spec) });
    const isLoose = async (): Promise<boolean> => (await create({ storage: {}, logLevel: 0 })).status === 201;
    await replaceSchema(server, "Cluster", loose);
    await until("the loose CRD is in effect", isLoose);
    try {
      const spec = largestOf(SPEC_SCHEMAS.get("Cluster")!) as Value;
      return faultOf(await create({ ...spec, typo: 1 }), 'unknown field "spec.typo"');
    } finally {
      await replaceSchema(server, "Cluster", schemaOf("Cluster"));
      await until("the present CRD is in effect", async () => !(await isLoose()));
    }
  },
};
