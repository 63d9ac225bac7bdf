import { afterAll, beforeAll, expect, jest, test } from "@jest/globals";
import type { Run } from "#testing/tidemark.ts";
import { until } from "#testing/until.ts";
import { failMirrors } from "../../client/admin/mirror-requests.ts";
import { type MirroredTopic, mirrorStatus } from "../../client/admin/mirror-status.ts";
import { requestTopic } from "../../client/admin/topic-requests.ts";
import { RegistryApi } from "../../client/schemas/registry/registry-api.ts";
import { isInShard } from "../../mirror/settings.ts";
import { ClientSite } from "../harness/client-site.ts";
import { linesOf } from "../harness/live-site.ts";

jest.setTimeout(120_000);

const UP_OPTIONS = ["--http-port", "0", "--schemas"];
const [source, target] = [new ClientSite(), new ClientSite()];
const TOPIC = ["a", "b", "c", "d", "e"].find((topic) => isInShard({ index: 1, count: 2 }, { topic, partition: 0 }))!;
const SUBJECT = `${TOPIC}-value`;
let secondShard: Run;

function startShard(index: number): Run {
  const { bootstrap, schemaRegistry } = source.clusterFile();
  const from = ["--from", bootstrap, "--from-registry", schemaRegistry!];
  return target.run(["mirror", "run", "--data", target.folder, ...from, "--shard", `${index}/2`]);
}

const status = async (): Promise<MirroredTopic | undefined> => (await mirrorStatus(target.admin, [TOPIC]))?.topics[0];

beforeAll(async () => {
  await Promise.all([source.open(...UP_OPTIONS), target.open(...UP_OPTIONS)]);
  await requestTopic(source.admin, { name: TOPIC, partitions: 1, replicationFactor: 1, configs: {} });
});

afterAll(async () => {
  await Promise.all([source.dispose(), target.dispose()]);
});

test("every shard copies a new schema before its records, also while the first shard is down", async () => {
  const firstShard = startShard(0);
  secondShard = startShard(1);
  await until("the topic is mirrored", status);
  await target.stop(firstShard);
  for (const count of [1, 2]) {
    const fields = [{ name: `field${count}`, type: "int", default: 0 }];
    const schema = JSON.stringify({ type: "record", name: "Order", fields });
    await new RegistryApi(source.session).register(SUBJECT, { schema, schemaType: "AVRO", references: [] });
    await source.produce(TOPIC, linesOf(1));
    await until(async () => (await status())?.partitions[0]?.logEnd === count);
    expect(await new RegistryApi(target.session).versions(SUBJECT)).toHaveLength(count);
  }
});

test("a topic resumes when its schemas no longer conflict", async () => {
  const { topicId } = (await status())!;
  await failMirrors(target.admin, [{ topicId, reason: "SchemaConflict", message: "found with a wrong URL" }]);
  await until("the topic fails", async () => (await status())?.mirror?.failure);
  startShard(0);
  await source.produce(TOPIC, linesOf(1));
  await until(async () => (await status())?.partitions[0]?.logEnd === 3);
  expect((await status())?.mirror).not.toHaveProperty("failure");
});

test("a topic that the source no longer lists is reported, and does not fail", async () => {
  await source.json("topics", "delete", TOPIC);
  await secondShard.says("SourceTopicMissing");
  expect((await status())?.mirror).not.toHaveProperty("failure");
});
