/* Examples of the manual, checked against the code that reads them. */
import { globSync, readFileSync } from "node:fs";
import path from "node:path";
import { expect, test } from "@jest/globals";
import { parse } from "yaml";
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

/** The ports that container commands and Compose services publish. `-P` publishes all ports on every interface. */
function publishedPorts(file: string, text: string): string[] {
  const commands = text.replaceAll("\\\n", " ").match(/\b(?:docker|podman|nerdctl) [^\n`]*\b(?:run|create) [^\n`]*/g);
  const options = (commands ?? []).flatMap((command) => [
    ...command.matchAll(/ (?:-[dit]*p[ =]?|--publish[ =])["']?(\S+)| -[dit]*P\b| --publish-all/g),
  ]);
  const documents = file.endsWith(".md") ? text.split(/^ *```.*$/m) : [text];
  const services = documents
    .filter((document) => /^ *services:$/m.test(document))
    .flatMap((document) => Object.values<{ ports?: unknown[] }>(parse(document).services));
  return [...options.map(([all, port = all]) => port), ...services.flatMap(({ ports = [] }) => ports.map(String))];
}

test("every container command and Compose file publishes its ports only on 127.0.0.1", () => {
  const cwd = path.join(import.meta.dirname, "..");
  const patterns = ["README.md", "docs/**/*.md", "examples/**/*.{md,yaml,yml,sh}"];
  const published = globSync(patterns, { cwd, exclude: ["**/node_modules"] }).flatMap((file) =>
    publishedPorts(file, readFileSync(path.join(cwd, file), "utf8")).map((port) => ({ file, port })),
  );
  expect(published.map(({ file }) => file)).toEqual(
    expect.arrayContaining(["docs/get-started/container.md", "examples/compose/compose.yaml"]),
  );
  expect(published.filter(({ port }) => !port.startsWith("127.0.0.1:"))).toEqual([]);
});
