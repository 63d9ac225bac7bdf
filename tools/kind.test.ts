import { PassThrough } from "node:stream";
import { expect, test } from "@jest/globals";
import { areReplaced, misread, type Pod } from "./kind-faults.ts";
import { isConfirmed, missingTools, steps } from "./kind.ts";

const options = {
  archive: "image.tar",
  reference: "docker.io/local/tidemark:0.1.0",
  kubeconfig: "file",
  makesCluster: true,
  isThere: false,
};
const commands = (changes: Partial<typeof options>): string[] =>
  steps({ ...options, ...changes }).map(({ command, args }) => `${command} ${args[0]}`);

test("kind makes a cluster of three nodes, and has one of an earlier run again", () => {
  const [create] = steps(options);
  expect(create?.input?.match(/role:/g)).toHaveLength(3);
  expect(commands({ isThere: true }).slice(0, 2)).toEqual(["kind export", "kind load"]);
});

test("a new cluster has kind's default node image, unless another is given", () => {
  expect(steps(options)[0]?.args).not.toContain("--image");
  expect(steps({ ...options, nodeImage: "node:1" })[0]?.args.join(" ")).toContain("--image node:1");
});

test("a fault is over only when each of its pods has a replacement that is Ready", () => {
  const pod = (uid: string, status = "True"): Pod => ({
    metadata: { uid },
    status: { conditions: [{ type: "Ready", status }] },
  });
  const before = [pod("a"), pod("b")];
  const unfinished = [before, [], [pod("c")], [pod("c"), pod("b")], [pod("c"), pod("d", "False")]];
  expect(unfinished.filter((now) => areReplaced(before, now))).toEqual([]);
  expect(areReplaced(before, [pod("c"), pod("d")])).toBe(true);
});

test("a cluster of another kind is used as it is, and only through its own kubeconfig", () => {
  const others = steps({ ...options, makesCluster: false });
  expect(others.filter(({ command }) => command === "kind")).toEqual([]);
  expect(others.every(({ args }) => args.join(" ").includes("--kubeconfig file"))).toBe(true);
  expect(others[0]?.args).toContain("image.tag=0.1.0");
});

test("every command names the context that the user confirmed", () => {
  const lines = steps({ ...options, makesCluster: false, context: "staging" }).map(({ args }) => args.join(" "));
  expect(lines.filter((line) => !/--(?:kube-)?context staging/.test(line))).toEqual([]);
});

test("a kind cluster in KUBECONFIG gets the local image loaded, and pulls an image of a registry", () => {
  const own = { ...options, makesCluster: false, context: "kind-mine" };
  expect(steps(own)[0]?.args).toEqual(["load", "image-archive", "image.tar", "--name", "mine"]);
  expect(steps({ ...own, reference: "registry.example/tidemark:1" })[0]?.command).toBe("helm");
});

test("a second run waits until every broker runs the new image", () => {
  const awaited = steps({ ...options, reference: "a/b:new" }).find((step) => step.awaited)?.awaited;
  expect(["", "a/b:old a/b:new", "a/b:new a/b:new"].map((images) => awaited?.isIn(images))).toEqual([
    false,
    false,
    true,
  ]);
});

test.each([
  ["production", true, "y\n", true],
  ["production", true, "\n", false],
  ["production", true, "", false],
  ["production", false, "", true],
  ["kind-mine", true, "", true],
])("the context %s, terminal %s, answer %j: confirmed is %s", async (context, isTTY, answer, expected) => {
  const input = Object.assign(new PassThrough().end(answer), { isTTY });
  expect(await isConfirmed(context, { input, output: new PassThrough() })).toBe(expected);
});

test("tools that are missing are named, each that the cluster needs", () => {
  expect(missingTools(true, [])).toEqual(["kind", "kubectl", "helm"]);
  expect(missingTools(false, [])).toEqual(["kubectl", "helm"]);
});

test("records that were written while brokers were killed are missed, and seen when they come twice", () => {
  const read = ["hello", "a-0", "a-2", "b-1", "a-2", ""];
  expect(misread({ run: "a", written: 3 }, read)).toEqual({ lost: 1, duplicated: 1 });
});
