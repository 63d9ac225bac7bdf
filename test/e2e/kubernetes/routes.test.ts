import { expect, test } from "@jest/globals";
import type { V1Pod } from "@kubernetes/client-node";
import { routesTo } from "./routes.ts";

const podOn = (node: number, ready: string): V1Pod => ({
  metadata: { namespace: "a", labels: { app: "broker" } },
  status: { hostIP: `172.18.0.${node}`, podIP: `10.244.${node}.7`, conditions: [{ type: "Ready", status: ready }] },
});
const service = {
  metadata: { namespace: "a" },
  spec: { selector: { app: "broker" } },
  status: { loadBalancer: { ingress: [{ ip: "10.89.0.10" }] } },
};

test("a node's pods are reached through the node, and pods in the host network need no route", () => {
  const inHostNetwork = { status: { hostIP: "172.18.0.2", podIP: "172.18.0.2" } };
  expect([...routesTo([podOn(3, "False"), inHostNetwork], [], new Map())]).toEqual([["10.244.3.0/24", "172.18.0.3"]]);
});

test("a load balancer keeps its node as long as that node has a ready endpoint", () => {
  const current = new Map([["10.89.0.10", "172.18.0.4"]]);
  expect(routesTo([podOn(3, "True"), podOn(4, "True")], [service], current).get("10.89.0.10")).toBe("172.18.0.4");
  expect(routesTo([podOn(3, "True"), podOn(4, "False")], [service], current).get("10.89.0.10")).toBe("172.18.0.3");
});
