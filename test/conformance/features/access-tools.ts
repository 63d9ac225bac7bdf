import { writeFileSync } from "node:fs";
import path from "node:path";
import { type Access, javaSettings } from "../../harness/clients/access.ts";
import { mustBe } from "../../harness/must-be.ts";
import { type Bench, type Feature } from "./feature.ts";
import { withFolder } from "./folder.ts";
import { mustSay, tool, TOOLS, toolWith, writeLines } from "./tool.ts";

const PASSWORD = "ebb-and-flow";
const CONFIGS = `${TOOLS}.ConfigCommand`;
const ACLS = `${TOOLS}.AclCommand`;

interface Newcomer {
  readonly name: string;
  /** Settings with which the user logs in. */
  readonly properties: string;
}

/** A user whom Kafka's own command makes: it has a password, and no rights. */
async function newcomer(bench: Bench, folder: string, mechanism: Access["mechanism"]): Promise<Newcomer> {
  const { topic: name, logins } = bench;
  if (logins === null) throw new Error("this test requires --secure");
  const password = `${mechanism}=[iterations=4096,password=${PASSWORD}]`;
  await tool(bench, CONFIGS, "--alter", "--entity-type", "users", "--entity-name", name, "--add-config", password);
  const properties = path.join(folder, "newcomer.properties");
  const access = { ...logins.admin, username: name, password: PASSWORD, mechanism };
  const settings = Object.entries(javaSettings(access)).map(([setting, value]) => `${setting}=${value}`);
  writeFileSync(properties, settings.join("\n"));
  return { name, properties };
}

async function users(bench: Bench): Promise<void> {
  await withFolder(async (folder) => {
    const { name, properties } = await newcomer(bench, folder, "SCRAM-SHA-512");
    const entity = ["--entity-type", "users", "--entity-name", name];
    const quotas = "producer_byte_rate=1000000,controller_mutation_rate=5";
    await tool(bench, CONFIGS, "--alter", ...entity, "--add-config", quotas);
    const described = await tool(bench, CONFIGS, "--describe", ...entity);
    mustSay(described, /SCRAM-SHA-512=iterations=4096/);
    mustSay(described, /producer_byte_rate=1000000/);
    mustSay(described, /controller_mutation_rate=5/);
    const list = (): Promise<string> => toolWith(properties)(bench, `${TOOLS}.TopicCommand`, "--list");
    const seen = await list();
    if (seen.trim() !== "") throw new Error(`a user without ACLs sees topics: ${seen}`);
    await tool(bench, CONFIGS, "--alter", ...entity, "--delete-config", "producer_byte_rate,controller_mutation_rate");
    await tool(bench, CONFIGS, "--alter", ...entity, "--delete-config", "SCRAM-SHA-512");
    mustSay(await list().catch(String), /authentication/i);
    const left = await tool(bench, CONFIGS, "--describe", ...entity);
    if (/SCRAM|_rate/.test(left)) throw new Error(`what was deleted is still there: ${left}`);
  });
}

async function acls(bench: Bench): Promise<void> {
  const { cluster, topic } = bench;
  await cluster.makeTopic(topic, { partitions: 1 });
  await withFolder(async (folder) => {
    const { name, properties } = await newcomer(bench, folder, "SCRAM-SHA-256");
    const write = async (value: string): Promise<string> => {
      const producer = writeLines(bench, [value], properties);
      await producer.end();
      return producer.err;
    };
    const right = ["--allow-principal", `User:${name}`, "--producer", "--topic", topic];
    mustSay(await write("before"), /TopicAuthorizationException/);
    await tool(bench, ACLS, "--add", ...right);
    const rule = new RegExp(`principal=User:${name}, host=\\*, operation=WRITE, permissionType=ALLOW`);
    mustSay(await tool(bench, ACLS, "--list", "--topic", topic), rule);
    await write("with the right");
    await tool(bench, ACLS, "--remove", "--force", ...right);
    const listed = await tool(bench, ACLS, "--list", "--principal", `User:${name}`);
    if (rule.test(listed)) throw new Error(`a removed ACL is still there: ${listed}`);
    mustSay(await write("after"), /TopicAuthorizationException/);
  });
  mustBe("what is there", await cluster.values(topic), ["with the right"]);
}

/** Commands of Kafka's that have a sense only where users log in. */
export const accessTools: readonly Feature[] = [
  {
    name: "kafka-configs for users",
    what:
      "Creates a user, who authenticates and sees no topics. Sets, describes and deletes quotas. After the " +
      "password is deleted, authentication fails.",
    run: users,
  },
  {
    name: "kafka-acls",
    what: "A user can produce only after an ACL is added and before it is removed. The topic holds only that record.",
    run: acls,
  },
];
