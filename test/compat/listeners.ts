import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync } from "node:fs";
import path from "node:path";
import { parse } from "yaml";
import { isObject } from "#base/shape.ts";
import { type Kind, type KubernetesObject, kinds } from "../../operator/ports/kubernetes.ts";
import { World } from "../../operator/reconcilers/testing/world.ts";
import type { ClusterSpec } from "../../operator/resources/cluster.ts";
import type { Schema } from "../../operator/resources/schema.ts";
import { RELEASES } from "../harness/releases.ts";
import { root } from "../harness/root.ts";

/*
 * `make compat-listeners`: each release's reconcilers take over the objects of a Cluster with cluster-ip and tlsroute
 * listeners, on an API server in memory. No Service may become public (ADR 61).
 */

const GATEWAY = { name: "public" };
const LISTENERS: NonNullable<ClusterSpec["listeners"]> = [
  { name: "proxied", port: 9093, expose: { type: "cluster-ip" } },
  {
    name: "routed",
    port: 9094,
    tls: {},
    expose: { type: "tlsroute", parentRefs: [GATEWAY], bootstrap: { host: "a.test" }, hostTemplate: "{pod}.a.test" },
  },
];

/** The release's source. It imports the dependencies of this checkout. */
function sourceOf(release: string): string {
  const directory = path.join(root, ".cache", "compat", `${release}-source`);
  mkdirSync(directory, { recursive: true });
  const input = execFileSync("git", ["archive", release], { cwd: root, maxBuffer: 2 ** 30 });
  execFileSync("tar", ["-x", "-C", directory], { input });
  return directory;
}

/** The value as an API server with this schema returns it. */
function pruned(schema: Schema, value: unknown): unknown {
  const { items = {}, properties } = schema;
  if (Array.isArray(value)) return value.map((item) => pruned(items, item));
  if (!isObject(value) || properties === undefined) return value;
  const keepsUnknown = schema["x-kubernetes-preserve-unknown-fields"] === true;
  const kept = Object.entries(value).filter(([key]) => keepsUnknown || key in properties);
  return Object.fromEntries(kept.map(([key, part]) => [key, pruned(properties[key] ?? {}, part)]));
}

function specSchemaIn(directory: string): Schema {
  const { spec } = parse(readFileSync(path.join(directory, "crds/clusters.yaml"), "utf8")) as {
    spec: { versions: [{ schema: { openAPIV3Schema: { properties: { spec: Schema } } } }] };
  };
  return spec.versions[0].schema.openAPIV3Schema.properties.spec;
}

async function currentObjects(): Promise<KubernetesObject[]> {
  const world = new World();
  await world.start({ listeners: LISTENERS });
  const status = { parents: [{ parentRef: GATEWAY, conditions: [{ type: "Accepted", status: "True" }] }] };
  for (const route of world.kubernetes.all("TLSRoute")) world.kubernetes.put({ ...route, status });
  await world.pass(10_000);
  assert.equal(world.condition("Reconciled")?.status, "True");
  await world.reconcilers.stop();
  return Object.keys(kinds).flatMap((kind) => world.kubernetes.all(kind as Kind));
}

/** @returns the Services that were public at any time, and the reason of `Progressing`. */
async function rollBack(directory: string, objects: readonly KubernetesObject[], spec: unknown) {
  const released = (await import(path.join(directory, "operator/reconcilers/testing/world.ts"))) as {
    World: typeof World;
  };
  const world = new released.World();
  const exposed = new Set<string>();
  const onChange = (service: KubernetesObject): void => {
    const { type = "ClusterIP" } = service["spec"] as { type?: string };
    if (type !== "ClusterIP") exposed.add(service.metadata.name);
  };
  world.kubernetes.watch({ kind: "Service", namespaces: [], onChange });
  for (const object of objects)
    world.kubernetes.put(object.kind === "Cluster" ? { ...object, spec, status: undefined } : object);
  await world.start(spec as ClusterSpec);
  await world.pass(30_000);
  await world.reconcilers.stop();
  return { exposed: [...exposed], reason: world.condition("Progressing")?.reason };
}

const objects = await currentObjects();
const spec = objects.find(({ kind }) => kind === "Cluster")?.["spec"] as ClusterSpec;
// A listener that waits for its certificate makes the operator fall back to the listeners in the ConfigMap.
const waiting = [...LISTENERS.map(({ expose: _, ...listener }) => listener), { port: 9095, tls: { secretName: "a" } }];
for (const release of RELEASES) {
  const directory = sourceOf(release);
  const cases = {
    "current CRDs": spec,
    "its own CRDs": pruned(specSchemaIn(directory), spec),
    "expose removed and a pending listener": { ...spec, listeners: waiting },
  };
  for (const [name, stored] of Object.entries(cases)) {
    const { exposed, reason } = await rollBack(directory, objects, stored);
    assert.ok(reason, `${release} with ${name} completed no reconcile`);
    assert.deepEqual(exposed, [], `${release} with ${name} creates public Services`);
    process.stdout.write(`compat-listeners: ${release} with ${name}: only ClusterIP Services (${reason})\n`);
  }
  // The control: the check must notice public Services.
  const listeners = LISTENERS.map(({ expose: _, ...listener }) => ({
    ...listener,
    type: "loadbalancer",
    advertisedHost: "{pod}.a.test",
  }));
  const control = await rollBack(directory, objects, { ...spec, listeners });
  assert.equal(control.exposed.length, 8, `the check misses the load balancers of ${release}`);
}
