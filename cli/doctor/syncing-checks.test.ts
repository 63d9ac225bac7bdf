import { expect, test } from "@jest/globals";
import { configSources } from "#contract/config-description.ts";
import { UNSYNCED } from "#contract/sync-default.ts";
import type { LocalFacts } from "./local-facts.ts";
import { localSyncing } from "./syncing-checks.ts";

const settingsOf = ({ file = {}, variables = {} }) => ({ cluster: { config: file }, variables: { config: variables } });

test.each([
  ["the Cluster's file", settingsOf({ file: UNSYNCED }), /spec\.config\. Then restart/],
  ["a start by 0.7.0, which stores no settings", undefined, /spec\.config\. Then restart/],
  ["a variable", settingsOf({ file: UNSYNCED, variables: UNSYNCED }), /without that variable/],
  ["--temporary", settingsOf({}), /lasting cluster/],
])("the fix fits a static setting from %s", (_, settings, fix) => {
  const topics = [{ name: "orders", unsyncedBy: [configSources.staticBroker] }];
  const findings = [...localSyncing({ topics, identity: { settings } } as unknown as LocalFacts)];
  expect(findings).toMatchObject([{ severity: "failed", fix: expect.stringMatching(fix) }]);
});
