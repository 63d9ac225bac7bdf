import type { Command } from "commander";
import { type Denial, type DenialAdvice, denialAdvice, type DeniedUser, filterFor } from "#contract/denial-advice.ts";
import { principalOf } from "#contract/users.ts";
import { visibleAcls } from "../client/admin/acl-requests.ts";
import { AdminClient } from "../client/admin/admin-client.ts";
import { deniedResourceIn, GENERAL_DENIAL_ADVICE } from "../client/errors.ts";
import { type ClientSecurity, hasExactPrincipal } from "../client/security.ts";
import { type ClientOptions, reopenedAccess } from "./client/broker-access.ts";
import { adminArguments } from "./client/cluster-arguments.ts";
import { ifAvailable } from "./client/misspellings.ts";
import { pathOf } from "./conventions/command-tree.ts";
import { withCompleteAdvice } from "./terminal/exit.ts";
import { deniedAcls } from "./needed-acls.ts";

/** These commands also connect to a source cluster, and its errors look the same. */
const HAS_SOURCE = /^mirror (?!status$)/;

function userOf(security: ClientSecurity): DeniedUser {
  if (!hasExactPrincipal(security)) return { principal: null, groups: [], isExact: false };
  const { sasl } = security;
  const principal = principalOf(sasl !== undefined && "username" in sasl ? sasl.username : "ANONYMOUS");
  return { principal, groups: [], isExact: true };
}

async function adviceFor(denials: readonly Denial[], options: ClientOptions): Promise<DenialAdvice | null> {
  const access = await reopenedAccess();
  if (access === null) return null;
  const client = new AdminClient(access);
  try {
    const shared = { user: userOf(access.security), adminOptions: adminArguments(options, access) };
    const all = await Promise.all(
      denials.map(async (one) => denialAdvice(one, { ...shared, acls: await visibleAcls(client, filterFor(one)) })),
    );
    return all.find(({ cause }) => cause === "deny") ?? all.find(({ cause }) => cause !== "none") ?? all[0]!;
  } finally {
    client.close();
    access.close();
  }
}

/** The cause of the denial that `line` reports, and the remedy. Null for any other line, or if the lookup fails. */
async function explanationOf(line: string, command: Command): Promise<string | null> {
  const invocation = { name: pathOf(command).join(" "), args: command.processedArgs, options: command.opts() };
  const resource = deniedResourceIn(line);
  if (resource === null || HAS_SOURCE.test(invocation.name)) return null;
  const [, topic] = /\btopic ([\w.-]+): not authorized: the ACLs on the topic/.exec(line) ?? [];
  const denials = deniedAcls(invocation, { resource, topic });
  const advice = await ifAvailable(adviceFor(denials, command.opts<ClientOptions>()));
  if (advice === null) return null;
  return advice.command === null ? advice.text : `${advice.text} \`${advice.command}\``;
}

/** The last line of a failed command. The explanation is for an administrator, so it gets no options of the user. */
export async function withDenialExplained(line: string, command: Command): Promise<string> {
  const explanation = await explanationOf(line, command);
  if (explanation === null) return withCompleteAdvice(line);
  return `${withCompleteAdvice(line.replace(GENERAL_DENIAL_ADVICE, ""))}; ${explanation}`;
}
