import { expect, test } from "@jest/globals";
import type { ConfigEntry } from "../../../client/admin/config-requests.ts";
import { settingOf } from "./settings.ts";

const ENTRY: ConfigEntry = {
  name: "retention.ms",
  value: "1000",
  readOnly: false,
  configSource: 1,
  isSensitive: false,
  synonyms: [
    { name: "retention.ms", value: "1000", source: 1 },
    { name: "log.retention.hours", value: "24", source: 4 },
  ],
  configType: 5,
  documentation: null,
};

test("a setting names its source, and the setting that applies after a reset", () => {
  expect(settingOf(ENTRY, "topic")).toMatchObject({
    source: "topic",
    type: "number",
    fallback: { key: "log.retention.hours", value: "24", source: "static" },
  });
});

test("Apache Kafka's HTML documentation becomes plain text", () => {
  const documentation = 'See <a href="#x">this</a>.<p>If <code>a &lt; b</code>,<br/>name it <topic>.</p>';
  expect(settingOf({ ...ENTRY, documentation }, "topic").documentation).toBe("See this. If a < b, name it <topic>.");
});

test("no value of a sensitive setting leaves the server", () => {
  expect(settingOf({ ...ENTRY, isSensitive: true }, "broker")).toMatchObject({ value: null, fallback: null });
});
