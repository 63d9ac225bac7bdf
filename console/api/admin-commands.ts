/* The commands that do what the forms for topics, settings and access do. Passwords never appear in them. */
import { shellCommand, shellOption } from "#base/shell-command.ts";
import { aclOptions, entityOptions } from "#contract/access-options.ts";
import type { AclRow, ResourceType } from "#contract/acls.ts";
import {
  aclHostProblem,
  nameProblem,
  operationProblem,
  principalProblem,
  resourceProblem,
  spelled,
  userNameOf,
  userProblem,
} from "#contract/matchable.ts";
import { isGroupPrincipal } from "#contract/users.ts";
import type { QuotaChange, QuotaEntity } from "#contract/quotas.ts";
import { type CommandTarget as Target, kafkaCommand } from "./kafka-command.ts";
import type { SettingsResource } from "./settings.ts";
import type { NewTopic } from "./topics.ts";

interface Words {
  readonly args?: readonly string[];
  readonly options?: readonly string[];
}

const command = (name: string, { args = [], options = [] }: Words, { commandOptions }: Target): string =>
  shellCommand([...name.split(" "), ...options, ...commandOptions], args);

export function createTopicCommand(topic: NewTopic, target: Target): string {
  const options = [
    ...(topic.partitions === null ? [] : ["--partitions", `${topic.partitions}`]),
    ...(topic.replicationFactor === null ? [] : ["--replication-factor", `${topic.replicationFactor}`]),
    ...Object.entries(topic.configs).flatMap(([key, value]) => shellOption("--config", `${key}=${value}`)),
  ];
  return command("topics create", { args: [topic.name], options }, target);
}

export const growTopicCommand = (name: string, partitions: number, target: Target): string =>
  command("topics grow", { args: [name], options: ["--partitions", `${partitions}`] }, target);

export const deleteTopicCommand = (name: string, target: Target): string =>
  command("topics delete", { args: [name] }, target);

/** A null value resets the key. */
export function settingCommand(
  { resource, key, value }: { resource: SettingsResource; key: string; value: string | null },
  target: Target,
): string {
  const options = shellOption(`--${resource.kind}`, resource.name || "all");
  return value === null
    ? command("configs unset", { args: [key], options }, target)
    : command("configs set", { args: [`${key}=${value}`], options }, target);
}

/** A chosen password is read from standard input. Without one, the command generates a password. */
export function passwordCommand(
  { user, isNew, isChosen }: { user: string; isNew: boolean; isChosen: boolean },
  target: Target,
): string {
  const options = [
    ...(isChosen ? ["--password-file", "-"] : []),
    ...(isNew && userProblem(user) !== null ? ["--literal"] : []),
  ];
  return command(isNew ? "users create" : "users renew", { args: [user], options }, target);
}

export const deleteUserCommand = (user: string, target: Target): string =>
  command("users delete", { args: [user] }, target);

const isMatchable = (acl: AclRow): boolean =>
  principalProblem(acl.principal) === null &&
  (resourceProblem(acl, "") ?? aclHostProblem(acl.host) ?? operationProblem(acl)) === null;

const KAFKA_RESOURCE_FLAGS: Readonly<Record<ResourceType, string>> = {
  TOPIC: "--topic",
  GROUP: "--group",
  CLUSTER: "--cluster",
  TRANSACTIONAL_ID: "--transactional-id",
  DELEGATION_TOKEN: "--delegation-token",
  USER: "--user-principal",
};

function kafkaAclCommand(action: "add" | "remove", acl: AclRow, target: Target): string {
  const [flag, permission] = [KAFKA_RESOURCE_FLAGS[acl.resourceType], spelled(acl.permission)];
  // Kafka's tool takes a principal where the ACL has a user name.
  const name = acl.resourceType === "USER" ? `User:${userNameOf(acl.resourceName)}` : acl.resourceName;
  const words = [
    `--${action}`,
    ...shellOption(`--${permission}-principal`, acl.principal),
    ...shellOption(`--${permission}-host`, acl.host),
    ...shellOption("--operation", spelled(acl.operation).replaceAll("-", "")),
    ...(acl.resourceType === "CLUSTER" ? [flag] : shellOption(flag, name)),
    ...shellOption("--resource-pattern-type", spelled(acl.patternType)),
  ];
  return kafkaCommand("kafka-acls.sh", words, target);
}

/** `tidemark acls` knows users, groups and four types of resources. With `--literal`, it knows only users. */
export function aclCommand(action: "add" | "remove", acl: AclRow, target: Target): string {
  const { resourceType: type } = acl;
  const isKnown = acl.principal.startsWith("User:") || (isGroupPrincipal(acl.principal) && isMatchable(acl));
  if (!isKnown || type === "DELEGATION_TOKEN" || type === "USER") {
    return kafkaAclCommand(action, acl, target);
  }
  const options = [...aclOptions(acl), ...(isMatchable(acl) ? [] : ["--literal"])];
  return command(`acls ${action}`, { args: [userNameOf(acl.principal), spelled(acl.operation)], options }, target);
}

function quotaOptions(entity: QuotaEntity): string[] {
  const { user, "client-id": clientId } = entity;
  const isLiteral =
    (typeof user === "string" && userProblem(user) !== null) ||
    (typeof clientId === "string" && nameProblem(clientId) !== null);
  return [...entityOptions(entity), ...(isLiteral ? ["--literal"] : [])];
}

/** One command for the quotas that are set, and one for the quotas that are removed. */
export function quotaCommands({ entity, values }: Pick<QuotaChange, "entity" | "values">, target: Target): string[] {
  const options = quotaOptions(entity);
  const set = Object.entries(values).flatMap(([key, value]) => (value === null ? [] : [`${key}=${value}`]));
  const removed = Object.keys(values).filter((key) => values[key] === null);
  return [
    ...(set.length === 0 ? [] : [command("quotas set", { args: set, options }, target)]),
    ...(removed.length === 0 ? [] : [command("quotas remove", { args: removed, options }, target)]),
  ];
}
