import { readFileSync } from "node:fs";
import type { V1Pod } from "@kubernetes/client-node";
import { parse } from "yaml";
import { until } from "#testing/until.ts";
import type { ApiServer } from "../../harness/kubernetes/api-server.ts";
import { faultOf } from "../judge.ts";

const EXAMPLE = new URL("../../../examples/pods/in-zone.yaml", import.meta.url);
const ZONE = "us-east-1a";
const NAMESPACE = "namespaces/zone-example";

/** The rack in the container's arguments, with its variable resolved as a kubelet resolves it. */
function rackOf({ metadata, spec }: V1Pod): string | undefined {
  const { args = [], env = [] } = spec!.containers[0]!;
  const variable = /client\.rack=\$\((\w+)\)/.exec(args.join(" "))?.[1];
  const fieldPath = env.find(({ name }) => name === variable)?.valueFrom?.fieldRef?.fieldPath;
  return Object.entries(metadata?.labels ?? {}).find(([key]) => fieldPath === `metadata.labels['${key}']`)?.[1];
}

export const zoneExample = {
  says: "the pod of examples/pods/in-zone.yaml gets its node's zone as client.rack",
  async judge(server: ApiServer): Promise<string | null> {
    const create = async (resource: string, body: unknown): Promise<void> => {
      const answer = await server.call({ method: "POST", path: `/api/v1/${resource}?fieldValidation=Strict`, body });
      const fault = faultOf(answer, undefined);
      if (fault !== null) throw new Error(`${resource} ${fault}`);
    };
    await create("nodes", { metadata: { name: "zoned", labels: { "topology.kubernetes.io/zone": ZONE } } });
    await create("namespaces", { metadata: { name: "zone-example" } });
    await create(`${NAMESPACE}/serviceaccounts`, { metadata: { name: "default" } });
    const example = parse(readFileSync(EXAMPLE, "utf8")) as V1Pod;
    let attempts = 0;
    // The API server reads the node from a cache, and labels a pod only once, when it is bound.
    const getsZone = async (): Promise<boolean> => {
      const metadata = { name: `consumer-${attempts++}` };
      const pod = `${NAMESPACE}/pods/${metadata.name}`;
      await create(`${NAMESPACE}/pods`, { ...example, metadata });
      await create(`${pod}/binding`, { metadata, target: { kind: "Node", name: "zoned" } });
      return rackOf((await server.call({ method: "GET", path: `/api/v1/${pod}` })).body) === ZONE;
    };
    return until("a bound pod has its zone", getsZone, { limitMs: 20_000 }).then(() => null, String);
  },
};
