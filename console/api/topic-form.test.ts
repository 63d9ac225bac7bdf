import { expect, test } from "@jest/globals";
import { type TopicForm, topicIn } from "./topic-form.ts";

const FORM: TopicForm = {
  name: " orders ",
  partitions: "",
  replicationFactor: "",
  cleanupPolicy: "",
  retention: "",
  settings: "",
};

test("empty fields leave everything to the brokers", () => {
  expect(topicIn(FORM)).toEqual({ name: "orders", partitions: null, replicationFactor: null, configs: {} });
});

test("settings may have units, spaces and empty lines", () => {
  const form = { ...FORM, retention: "1h", settings: "\r\nsegment.bytes = 1 MiB\r\n\ncleanup.policy=" };
  expect(topicIn(form)).toMatchObject({
    configs: { "retention.ms": "3600000", "segment.bytes": "1048576", "cleanup.policy": "" },
  });
});

test.each<[Partial<TopicForm>, string]>([
  [{ name: "a b" }, "Topic name is invalid"],
  [{ partitions: "0" }, "from 1 to 100,000"],
  [{ partitions: "1e3" }, "from 1 to 100,000"],
  [{ replicationFactor: "-1" }, "replication factor must be"],
  [{ settings: "compact" }, "must have the form key=value"],
  [{ retention: "7" }, "has no unit"],
  [{ retention: "2592000" }, "has no unit"],
  [{ retention: "1M" }, "minutes or months"],
  [{ settings: "retention.ms=7" }, "has no unit"],
  [{ retention: "1d", settings: "retention.ms=5" }, "retention.ms is given twice"],
])("a form with %j is rejected: %s", (change, says) => {
  expect(topicIn({ ...FORM, ...change })).toContain(says);
});
