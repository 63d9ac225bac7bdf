import { Command } from "commander";
import { adminCommand as command, once } from "../terminal/command-options.ts";

const LITERAL = "use names exactly as written, even if they look like a principal or a pattern";
const PASSWORD_FILE = "file with the password in its first line; - is standard input (default: a random one, shown)";

export function usersCommand(): Command {
  const load = () => import("./users.ts");
  const withPassword = (name: string, summary: string): Command =>
    command(name, summary).argument("<user>", "name of the user").option("--password-file <file>", PASSWORD_FILE);
  return new Command("users")
    .summary("who can log in to brokers by a password")
    .addCommand(command("list", "every user").action(async (options) => (await load()).listUsers(options)))
    .addCommand(
      withPassword("create", "a new user")
        .option("--literal", LITERAL)
        .action(async (user: string, options) => (await load()).setPassword(user, options, { isNew: true })),
    )
    .addCommand(
      withPassword("renew", "another password for a user; whoever is logged in by the old one is cut off").action(
        async (user: string, options) => (await load()).setPassword(user, options, { isNew: false }),
      ),
    )
    .addCommand(
      command("delete", "a user; whoever is logged in as it is cut off")
        .argument("<user>", "name of the user")
        .action(async (user: string, options) => (await load()).deleteUser(user, options)),
    );
}

const oneHost = (host: string, before: string): string => once(host, before === "*" ? undefined : before);

export function aclsCommand(): Command {
  const load = () => import("./acls.ts");
  const ofOne = (name: string, summary: string): Command =>
    command(name, summary)
      .argument("<user>", "name of the user, or User:NAME; * is every user")
      .argument("<operation>", "read, write, describe, create, delete, alter, all, …")
      .option("--topic <name>", "on this topic; * is all", once)
      .option("--group <name>", "on this consumer group", once)
      .option("--transactional-id <id>", "on this transactional id", once)
      .option("--on-cluster", "on the cluster")
      .option("--prefix", "on all whose name begins so")
      .option("--host <address>", "from this address, or a range such as 10.0.0.0/8", oneHost, "*")
      .option("--literal", LITERAL)
      .option("--deny", "deny it: that wins over whatever allows it");
  return new Command("acls")
    .summary("what users may do")
    .addCommand(command("list", "every ACL").action(async (options) => (await load()).listAcls(options)))
    .addCommand(
      ofOne("add", "allow a user something").action(async (user: string, operation: string, options) =>
        (await load()).addAcl(user, operation, options),
      ),
    )
    .addCommand(
      ofOne("remove", "an ACL, named as it was added").action(async (user: string, operation: string, options) =>
        (await load()).removeAcl(user, operation, options),
      ),
    );
}

export function quotasCommand(): Command {
  const load = () => import("./quotas.ts");
  const ofOne = (name: string, summary: string): Command =>
    command(name, summary)
      .option("--user <name>", "for this user; * is each that has no quota of its own", once)
      .option("--client-id <id>", "for this client id, alone or of that user; * likewise", once)
      .option("--ip <address>", "for connections from this address; * likewise", once)
      .option("--literal", LITERAL);
  return new Command("quotas")
    .summary("how much clients may do")
    .addCommand(command("list", "every quota").action(async (options) => (await load()).listQuotas(options)))
    .addCommand(
      ofOne("set", "limits, which count on each broker by itself")
        .argument("<key=number...>", "producer_byte_rate=1000000, consumer_byte_rate=…, request_percentage=…, …")
        .action(async (words: string[], options) => (await load()).setQuotas(words, options)),
    )
    .addCommand(
      ofOne("remove", "limits: those that are named, or all")
        .argument("[key...]", "such as producer_byte_rate")
        .action(async (keys: string[], options) => (await load()).removeQuotas(keys, options)),
    );
}
