import assert from "node:assert/strict";
import path from "node:path";
import type { ConfigMap } from "#contract/config-values.ts";
import type { TopicRow } from "#contract/rows.ts";
import { releasedCheckout } from "#testing/checkout.ts";
import { topicByName } from "../../controller/machine/state.ts";
import { hostInOneThread } from "../../operator/hosting/testing/host.ts";
import { startReconcilers } from "../../operator/reconcilers/start.ts";
import { fakeRenewals } from "../../operator/reconcilers/testing/fake-issuer.ts";
import { topicObject } from "../../operator/reconcilers/testing/world.ts";
import type { TopicSpec } from "../../operator/resources/topic.ts";
import { NEWEST_RELEASE } from "../harness/releases.ts";
import { HostedWorld, type OperatorCode } from "./hosted-world.ts";

/*
 * Part of `make compat-roll`: the released operator and controller take over topics whose owners have changed or were
 * deleted. They delete no topic before its deadline, and reset no setting that protects records.
 */

const CONFIG = {
  "cleanup.policy": "compact",
  "retention.ms": "-1",
  "flush.messages": "1",
  "min.insync.replicas": "3",
  "unclean.leader.election.enable": "false",
};
const NAMES = ["adopted", "renamed", "retained", "applied-again", "applied-later", "pruned"];
const SETTLE_MS = 30_000;

const checkout = releasedCheckout(NEWEST_RELEASE);
const releasedReconcilers = await import(path.join(checkout, "operator/reconcilers/start.ts"));
const released: OperatorCode = {
  ...(await import(path.join(checkout, "operator/hosting/testing/host.ts"))),
  startReconcilers: (ports, options) =>
    releasedReconcilers.startReconcilers({ ...ports, issuer: { ...ports.issuer, ...fakeRenewals } }, options),
};

const world = new HostedWorld();
const rowOf = (name: string): TopicRow | null => topicByName(world.metadata.state, name);
const put = (name: string, spec: Partial<TopicSpec> = {}): void =>
  void world.kubernetes.put(topicObject(spec, { name }));
const remove = (name: string): void => world.kubernetes.remove({ kind: "Topic", namespace: "apps", name });
const topics = (): (readonly [string | undefined, ConfigMap | undefined])[] =>
  NAMES.map(rowOf).map((row) => [row?.topicId, row?.config]);

await world.start({ config: { "unclean.leader.election.enable": "true" } });
await world.pass(SETTLE_MS);
const adopted = { name: "adopted", partitionCount: 1, replicationFactor: 3, assignments: null, config: CONFIG };
await world.admin({ kind: "createTopics", topics: [adopted], validateOnly: false });
for (const name of NAMES.slice(1))
  put(name, { config: CONFIG, ...(name === "retained" && { deletionPolicy: "Retain" }) });
await world.pass(SETTLE_MS);
const before = topics();
for (const [, config] of before) assert.deepEqual(config, CONFIG);

put("adopted");
put("new-name", { topicName: "renamed" });
for (const name of NAMES.slice(1)) remove(name);
await world.pass(SETTLE_MS);
put("applied-again");
await world.pass(SETTLE_MS);
const pending = rowOf("pruned")?.owner?.pendingDeletion;
assert.ok(pending, "the deletion of a pruned Topic is pending");

await world.replaceOperator(released);
await world.pass(SETTLE_MS);
// These two get their new owners from the released operator.
for (const name of ["retained", "applied-later"]) put(name);
await world.pass(10 * SETTLE_MS);
assert.deepEqual(topics(), before, "after the rollback");
assert.deepEqual(rowOf("pruned")?.owner?.pendingDeletion, pending);
for (const name of ["retained", "applied-later"]) {
  assert.equal(rowOf(name)?.owner?.uid, world.kubernetes.see("Topic", name)?.metadata.uid);
}

await world.clock.advance(pending.deadlineMs - world.clock.now() - 2 * SETTLE_MS);
await world.pass(SETTLE_MS);
assert.deepEqual(topics(), before, "just before the deadline");
await world.pass(3 * SETTLE_MS);
const remaining = before.with(NAMES.indexOf("pruned"), [undefined, undefined]);
assert.deepEqual(topics(), remaining, "after the deadline");

await world.replaceOperator({ hostInOneThread, startReconcilers });
await world.pass(SETTLE_MS);
assert.deepEqual(topics(), remaining, "after the next upgrade");
await world.stop();
process.stdout.write(`compat: ${NEWEST_RELEASE} keeps the settings and the deadlines of ${NAMES.length} topics\n`);
