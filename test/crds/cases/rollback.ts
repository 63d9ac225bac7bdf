import { until } from "#testing/until.ts";
import { cluster, type Value } from "../../harness/kubernetes/case.ts";
import { pathOf, replaceSchema, schemaOf } from "../../harness/kubernetes/installed.ts";
import { faultOf, objectOf, stored, write } from "../judge.ts";
import type { Behaviour } from "./behaviour.ts";

/** The schema of an earlier release, which lacks the fields with this name. */
const without = (schema: unknown, field: string): unknown =>
  JSON.parse(JSON.stringify(schema, (key, value: unknown) => (key === field ? undefined : value)));

export const rollback: Behaviour = {
  says: "a CRD that lacks a field does not prune it, and a typo is still rejected",
  async judge(server) {
    const listeners = [{ port: 9092, tls: { hosts: ["a.example.org"] } }];
    const name = await stored(server, "Cluster", cluster({ listeners }));
    const invalid = objectOf("Cluster", "a", cluster({ listeners: [{ port: 9092, tls: { hosts: ["?"] } }] }));
    const isHostsUnknown = async (): Promise<boolean> =>
      (await server.call({ method: "POST", path: `${pathOf("Cluster")}?dryRun=All`, body: invalid })).status === 201;
    await replaceSchema(server, "Cluster", without(schemaOf("Cluster"), "hosts"));
    await until("the earlier CRD is in effect", isHostsUnknown);
    try {
      const { body } = await write(server, { kind: "Cluster", name }, { label: "yes" });
      const kept = JSON.stringify((body["spec"] as Value | undefined)?.["listeners"]);
      if (kept !== JSON.stringify(listeners)) return `spec.listeners became ${kept}`;
      const typo = cluster({ listeners: [{ port: 9092, tsl: {} }] });
      const answer = await write(server, { kind: "Cluster", name }, { spec: typo });
      return faultOf(answer, 'unknown field "spec.listeners[].tsl"') ?? (await editsStoredUnknown(server));
    } finally {
      await replaceSchema(server, "Cluster", schemaOf("Cluster"));
      await until("the present CRD is in effect", async () => !(await isHostsUnknown()));
    }
  },
};

/** An object with a field of a later release, which the policy does not know either, can still be changed. */
async function editsStoredUnknown(server: Parameters<Behaviour["judge"]>[0]): Promise<string | null> {
  const binding = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings/unknown-fields.tidemark.dev";
  const spec = cluster({ listeners: [{ port: 9092, later: true }] });
  const setAction = async (action: "Audit" | "Deny", status: number): Promise<void> => {
    const body = { spec: { validationActions: [action] } };
    await server.call({ method: "PATCH", path: binding, body, contentType: "application/merge-patch+json" });
    const probe = {
      method: "POST",
      path: `${pathOf("Cluster")}?dryRun=All`,
      body: objectOf("Cluster", "a", spec),
    } as const;
    await until(`the policy's action is ${action}`, async () => (await server.call(probe)).status === status);
  };
  await setAction("Audit", 201);
  const name = await stored(server, "Cluster", spec);
  await setAction("Deny", 422);
  return faultOf(await write(server, { kind: "Cluster", name }, { spec: { ...spec, replicas: 5 } }), undefined);
}
