import { expect, test } from "@jest/globals";
import type { ClusterSpec } from "../../resources/cluster.ts";
import { podAdditionsProblem } from "../../resources/pod-additions.ts";
import { namesOf } from "../../specs/naming.ts";
import { RESTRICTED_CONTAINER } from "../../specs/pod.ts";
import { World } from "../testing/world.ts";
import { templateOf } from "./plans/stateful-set-plan.ts";
import { resourcesCompleteOf } from "./status/resources-condition.ts";

type Named = readonly { readonly name: string }[];
interface PodSpec {
  readonly volumes: Named;
  readonly containers: readonly { readonly env: Named; readonly volumeMounts: Named }[];
}

const podSpecOf = (world: World): PodSpec =>
  templateOf(world.kubernetes.see("StatefulSet", "shop-broker"))?.["spec"] as PodSpec;
const restartsIn = (world: World): number =>
  world.kubernetes.writes.filter((one) => one.startsWith("delete Pod")).length;

test("variables, volumes and restricted sidecars are added without replacing the operator's own", async () => {
  const world = new World();
  await world.start({
    env: [{ name: "TZ", value: "UTC" }],
    volumes: [{ name: "token", emptyDir: {} }],
    volumeMounts: [{ name: "token", mountPath: "/mnt/a" }],
    sidecars: [{ name: "agent", image: "agent:1", volumeMounts: [{ name: "token", mountPath: "/a" }] }],
  });
  const { volumes, containers } = podSpecOf(world);
  expect(volumes.map(({ name }) => name)).toEqual(expect.arrayContaining(["token", "custom-token"]));
  expect(containers[0]?.volumeMounts).toContainEqual({ name: "custom-token", mountPath: "/mnt/a" });
  expect(containers[1]).toEqual({
    name: "agent",
    image: "agent:1",
    volumeMounts: [{ name: "custom-token", mountPath: "/a" }],
    securityContext: RESTRICTED_CONTAINER,
  });
  const settable = containers[0]?.env.filter(
    ({ name }) => podAdditionsProblem({ env: [{ name, value: "" }] }) === null,
  );
  expect(settable).toEqual([{ name: "TZ", value: "UTC" }]);
});

test("default values restart no broker, and another log level restarts each broker once", async () => {
  const world = new World();
  await world.start({});
  world.edit({ logLevel: "info", env: [], volumes: [], volumeMounts: [], sidecars: [] });
  await world.pass();
  expect(restartsIn(world)).toBe(0);
  world.edit({ logLevel: "debug" });
  await world.pass(15_000);
  expect(restartsIn(world)).toBe(3);
  const files = Object.values(world.kubernetes.see("ConfigMap", namesOf("shop").configMap)?.["data"] ?? {});
  expect(files).toContainEqual(expect.stringContaining('"logLevel":"debug"'));
});

test.each([
  ["InvalidPodSettings", { env: [{ name: "NODE_OPTIONS", value: "--inspect" }] }],
  ["InvalidPodSettings", { sidecars: "agent" }],
  ["InvalidPodSettings", { volumes: [{ name: "a", secret: { secretName: "shop-internal-authority" } }] }],
  ["UnknownField", { volumes: [{ name: "a", hostPath: { path: "/a" } }] }],
])("%s: the operator does not apply %j, which an older CRD has stored", async (reason, spec) => {
  const world = new World();
  await world.start({ env: [{ name: "TZ", value: "UTC" }] });
  const before = podSpecOf(world);
  world.edit(spec as Partial<ClusterSpec>);
  await world.pass();
  expect(world.condition("Stalled")).toMatchObject({ status: "True", reason });
  expect([podSpecOf(world), restartsIn(world)]).toEqual([before, 0]);
});

test("a sidecar that would keep Kubernetes from creating the pod is invalid", () => {
  const problemOf = (fields: object): string | null =>
    podAdditionsProblem({ sidecars: [{ name: "agent", image: "agent:1", ...fields }] });
  const field = (fieldPath: string): object => ({ env: [{ name: "A", valueFrom: { fieldRef: { fieldPath } } }] });
  expect(problemOf(field("metadata.labels['example.org/team']"))).toBeNull();
  expect(problemOf(field("status.podIp"))).toContain("fieldPath");
  expect(problemOf({ resources: { requests: { cpu: 1 }, limits: { cpu: "500m" } } })).toContain("exceed its limits");
  expect(problemOf({ ports: [{ name: "2020", containerPort: 2020 }] })).toContain("contain a letter");
});

test("failing sidecars are reported, restart no broker, and do not empty the bootstrap Service", async () => {
  const world = new World();
  await world.start({ sidecars: [{ name: "agent", image: "agent:1" }] });
  const containerStatuses = [
    { name: "broker", ready: true, state: { running: {} } },
    { name: "agent", ready: false, restartCount: 3, state: { waiting: { reason: "CrashLoopBackOff" } } },
  ];
  const fail = async (count: number): Promise<void> => {
    for (const pod of world.kubernetes.all("Pod").slice(0, count)) {
      world.kubernetes.put({ ...pod, status: { containerStatuses } });
    }
    await world.pass();
  };
  const bootstrap = (): unknown => world.kubernetes.see("Service", "shop-bootstrap")?.["spec"];
  await fail(1);
  expect(world.condition("Degraded")).toMatchObject({ status: "True", reason: "SidecarFailing" });
  expect(bootstrap()).not.toHaveProperty("publishNotReadyAddresses");
  await fail(3);
  expect(world.condition("Ready")?.message).toContain("No broker pod is ready. Sidecar agent");
  expect(bootstrap()).toHaveProperty("publishNotReadyAddresses", true);
  world.setPod("shop-broker-1", "ready");
  await world.pass();
  expect(bootstrap()).not.toHaveProperty("publishNotReadyAddresses");
  expect(restartsIn(world)).toBe(0);
});

test("additions must fit in the annotation that stores the previous pod template", () => {
  const env = Array.from({ length: 17 }, (_, index) => ({ name: `A${index}`, value: "a".repeat(4096) }));
  expect(podAdditionsProblem({ env })).toContain("at most 64 KiB");
});

test("incomplete resources cause a warning condition that does not block reconciliation", async () => {
  const world = new World();
  await world.start({ resources: { requests: { cpu: 1 } } });
  expect(world.condition("ResourcesComplete")).toMatchObject({ status: "False", reason: "MemoryLimitMissing" });
  expect(world.condition("Reconciled")?.status).toBe("True");
  const limits = { memory: "1Gi" };
  expect(resourcesCompleteOf({ resources: { limits } })?.reason).toBe("CpuRequestMissing");
  expect(resourcesCompleteOf({ resources: { limits, requests: { cpu: 1 } } })?.status).toBe("True");
  expect(resourcesCompleteOf({})).toBeNull();
});
