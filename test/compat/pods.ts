import { spawnSync } from "node:child_process";
import path from "node:path";
import type { SpecContext } from "../../operator/specs/context.ts";
import { brokerJson } from "../../operator/specs/broker-json.ts";

/** Everything that makes a field of broker.json. Keys of the author's own are the author's: none here. */
const CONTEXT: Pick<SpecContext, "cluster" | "operatorNamespace" | "clusterId" | "config" | "advertised"> = {
  cluster: {
    apiVersion: "tidemark.dev/v1alpha1",
    kind: "Cluster",
    metadata: { name: "shop", namespace: "apps", uid: "u", generation: 1 },
    spec: {
      replicas: 3,
      http: { port: 8082 },
      listeners: [
        { name: "inside", port: 9092, type: "internal" },
        { name: "outside", port: 9094, type: "nodeport", advertisedPort: "31000+{ordinal}" },
        { name: "balanced", port: 9095, type: "loadbalancer", advertisedHost: "{pod}.example.org" },
      ],
    },
  },
  operatorNamespace: "system",
  clusterId: "c",
  config: {},
  advertised: new Map([["outside", [{ broker: 0, port: 31_000 }]]]),
};

const READ = `
const [module, json] = process.argv.slice(1);
const { podOptions } = await import(module);
const pod = { POD_NAME: "shop-broker-0", POD_IP: "10.0.0.1", POD_NAMESPACE: "apps", NODE_IP: "10.0.0.2" };
podOptions(json, pod, "broker.json");
`;

/**
 * A Cluster keeps its image (`spec.image`) while the operator is upgraded: a released broker has to take what today's
 * operator tells it, and refuses fields and settings that it does not know. Null, or what it says.
 */
export function refusalOfPodOptions(released: string): string | null {
  const args = ["--input-type=module", "-e", READ, path.join(released, "broker/process/pod-options.ts")];
  const json = JSON.stringify(brokerJson(CONTEXT as SpecContext));
  const { status, stderr } = spawnSync(process.execPath, [...args, json], { encoding: "utf8" });
  if (status === 0) return null;
  return /^\S*Error: (.*)$/m.exec(stderr)?.[1] ?? stderr;
}
