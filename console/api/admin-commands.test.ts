import { execFileSync } from "node:child_process";
import { describe, expect, test } from "@jest/globals";
import type { AclRow } from "#contract/acls.ts";
import { withOwnSpellings } from "../../cli/kafka-spellings.ts";
import { program } from "../../cli/program.ts";
import {
  aclCommand,
  createTopicCommand,
  deleteTopicCommand,
  deleteUserCommand,
  growTopicCommand,
  passwordCommand,
  quotaCommands,
  settingCommand,
} from "./admin-commands.ts";

const target = { commandOptions: ["--data", "my data"], bootstrap: "127.0.0.1:9092", principal: "User:ANONYMOUS" };
const ACL: AclRow = {
  resourceType: "GROUP",
  resourceName: "billing",
  patternType: "LITERAL",
  principal: "User:alice",
  host: "*",
  operation: "DESCRIBE_CONFIGS",
  permission: "ALLOW",
};

/** What the command line's action receives when a shell runs `line`. */
function parsed(line: string): { name: string; args: unknown[]; options: Record<string, unknown> } {
  const script = `tidemark() { printf '%s\\0' "$@"; }; ${line}`;
  const words = execFileSync("sh", ["-c", script], { encoding: "utf8" }).split("\0").slice(0, -1);
  const root = program();
  const calls: ReturnType<typeof parsed>[] = [];
  for (const group of root.commands) {
    for (const one of group.commands) {
      const name = `${group.name()} ${one.name()}`;
      one.action(() => void calls.push({ name, args: one.processedArgs, options: one.opts() }));
    }
  }
  root.parse(withOwnSpellings(root, words), { from: "user" });
  expect(calls).toMatchObject([{ options: { data: "my data" } }]);
  return calls[0]!;
}

describe.each(["orders", "-x", "--version", "--", "--topic", `it's "$HOME" <b>;\\ é`])("the name %s", (name) => {
  test("reaches the topic commands unchanged", () => {
    const topic = { name, partitions: 3, replicationFactor: null, configs: { "cleanup.policy": "compact, delete" } };
    expect(parsed(createTopicCommand(topic, target))).toMatchObject({
      name: "topics create",
      args: [name],
      options: { partitions: 3, config: ["cleanup.policy=compact, delete"] },
    });
    expect(parsed(growTopicCommand(name, 6, target))).toMatchObject({ args: [name], options: { partitions: 6 } });
    expect(parsed(deleteTopicCommand(name, target))).toMatchObject({ name: "topics delete", args: [name] });
    const setting = { resource: { kind: "topic", name }, key: "retention.ms" } as const;
    expect(parsed(settingCommand({ ...setting, value: "-1" }, target))).toMatchObject({
      name: "configs set",
      args: [["retention.ms=-1"]],
      options: { topic: name },
    });
  });

  test("reaches the access commands unchanged", () => {
    expect(parsed(passwordCommand({ user: name, isNew: true, isChosen: true }, target))).toMatchObject({
      name: "users create",
      args: [name],
      options: { passwordFile: "-" },
    });
    expect(parsed(deleteUserCommand(name, target))).toMatchObject({ name: "users delete", args: [name] });
    const acl: AclRow = { ...ACL, principal: `User:${name}`, resourceName: name, patternType: "PREFIXED" };
    expect(parsed(aclCommand("add", { ...acl, permission: "DENY", host: "10.0.0.0/8" }, target))).toMatchObject({
      name: "acls add",
      args: [name, "describe-configs"],
      options: { group: name, prefix: true, deny: true, host: "10.0.0.0/8" },
    });
    const values = { producer_byte_rate: 1000, request_percentage: null };
    const options = { user: name, clientId: "*" };
    expect(quotaCommands({ entity: { user: name, "client-id": null }, values }, target).map(parsed)).toMatchObject([
      { name: "quotas set", args: [["producer_byte_rate=1000"]], options },
      { name: "quotas remove", args: [["request_percentage"]], options },
    ]);
  });
});

test("a setting of all brokers is reset with --broker all", () => {
  const line = settingCommand({ resource: { kind: "broker", name: "" }, key: "num.partitions", value: null }, target);
  expect(parsed(line)).toMatchObject({ name: "configs unset", args: [["num.partitions"]], options: { broker: "all" } });
});

test("only names that the commands would reject or rewrite get --literal", () => {
  const lines = (user: string): string[] => [
    passwordCommand({ user, isNew: true, isChosen: false }, target),
    aclCommand("remove", { ...ACL, principal: `User:${user}` }, target),
    ...quotaCommands({ entity: { user }, values: { producer_byte_rate: 1 } }, target),
  ];
  for (const line of [...lines("User:alice"), ...lines("app-*")]) expect(parsed(line).options["literal"]).toBe(true);
  for (const line of lines("alice")) expect(line).not.toContain("--literal");
});

test("an ACL that `tidemark acls` cannot name is removed with Kafka's tool", () => {
  expect(aclCommand("remove", { ...ACL, principal: "Role:ops" }, target)).toBe(
    "kafka-acls.sh --bootstrap-server 127.0.0.1:9092 --remove --allow-principal Role:ops --allow-host '*' " +
      "--operation describeconfigs --group billing --resource-pattern-type literal",
  );
});

test.each([
  [["--data", "my data"], "'my data/client.properties'"],
  [["--bootstrap", "a:1", "--command-config", "/me.properties"], "/me.properties"],
  [["--cluster", "kafka/main"], "client.properties"],
])("with %j, Kafka's tool authenticates with %s", (commandOptions, file) => {
  const secured = { ...target, commandOptions, principal: "User:alice" };
  expect(aclCommand("remove", { ...ACL, principal: "Role:ops" }, secured)).toContain(` --command-config ${file} `);
});

test("the command for a group's ACL names its principal", () => {
  expect(aclCommand("add", { ...ACL, principal: "Group:ops" }, target)).toContain("tidemark acls add Group:ops ");
});
