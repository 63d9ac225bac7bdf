/* Examples of the manual, checked against the code that reads them. */
import { readFileSync } from "node:fs";
import path from "node:path";
import { expect, test } from "@jest/globals";
import { BINDING_FILES } from "#contract/client-access.ts";
import { readResources } from "../operator/resources/read.ts";
import { aclsOf, aclText } from "../operator/resources/user-acls.ts";

const howTo = (name: string): string => readFileSync(path.join(import.meta.dirname, "../docs/how-to", name), "utf8");

test("the translation of Strimzi's ACLs is a valid User", () => {
  const [, text = ""] = /## Strimzi resources.*?```yaml\n(.*?)```/s.exec(howTo("migration.md")) ?? [];
  const anyConfig = { names: [], validate: () => null };
  const rules = { Cluster: anyConfig, Topic: anyConfig };
  const { users } = readResources([{ name: "migration.md", text }], rules, "Secure", { impliesCluster: true });
  expect(users.flatMap(({ spec }) => aclsOf(spec, "billing").map(aclText))).toEqual([
    expect.stringMatching(/READ on topic invoices/),
    expect.stringMatching(/DESCRIBE on topic invoices/),
    expect.stringMatching(/READ on group.* billing-/),
    expect.stringMatching(/DESCRIBE on .*cluster/),
  ]);
});

test("the settings for Spring and Quarkus name only keys of a User's Secret", () => {
  const keys = [...howTo("security.md").matchAll(/bindings[./]kafka[./]([\w.]+)/g)].map(([, key]) => key);
  expect(keys).toHaveLength(5);
  expect(BINDING_FILES).toEqual(expect.arrayContaining(keys));
});
