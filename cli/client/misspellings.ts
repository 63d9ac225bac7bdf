import { isTidemarkError } from "#base/errors.ts";
import { intendedName } from "#base/nearest.ts";
import type { BrokerAccess } from "../../client/access.ts";
import { AdminClient } from "../../client/admin/admin-client.ts";
import { GroupAdmin } from "../../client/admin/group-admin.ts";
import { usersOf } from "../../client/admin/user-requests.ts";
import { warn } from "../terminal/exit.ts";

/** A lookup may be the command's first request, which also opens a tunnel, connects with TLS and authenticates. */
const LOOKUP_TIMEOUT_MS = 5000;

/** The result of a lookup that only serves a warning. Null if it fails or is slow: the command must still succeed. */
export async function ifAvailable<T>(lookup: Promise<T>): Promise<T | null> {
  const timeout = Promise.withResolvers<null>();
  const timer = setTimeout(() => timeout.resolve(null), LOOKUP_TIMEOUT_MS);
  try {
    return await Promise.race([lookup, timeout.promise]);
  } catch (error) {
    if (isTidemarkError(error)) return null;
    throw error;
  } finally {
    clearTimeout(timer);
  }
}

const lookups = {
  topic: async (client: AdminClient) => [...(await client.cluster(null)).topics.keys()],
  group: async (client: AdminClient) => (await new GroupAdmin(client).list()).map(({ id }) => id),
  user: async (client: AdminClient) => (await usersOf(client)).map(({ user }) => user),
};

interface Reference {
  readonly kind: keyof typeof lookups;
  readonly name: string | null | undefined;
  /** The command that reverts the change. */
  readonly undo: string;
}

/** ACLs, quotas and configs often precede what they apply to, so only a name that resembles another gets a warning. */
export async function warnIfMisspelt(client: AdminClient, { kind, name, undo }: Reference): Promise<void> {
  if (!name || name === "*") return;
  const intended = intendedName(name, (await ifAvailable(lookups[kind](client))) ?? []);
  if (intended === null) return;
  warn(`warning: found no ${kind} ${name}; if you meant ${intended}, undo this with \`${undo}\``);
}

/** For a topic or group that the command has created as a side effect. */
export async function warnIfCreatedByMistake(
  access: BrokerAccess,
  { kind, name, undo }: Reference & { readonly name: string },
): Promise<void> {
  const client = new AdminClient(access);
  const names = (await ifAvailable(lookups[kind](client))) ?? [];
  client.close();
  const others = names.filter((other) => other !== name);
  const intended = intendedName(name, others);
  if (intended === null) return;
  warn(`warning: this command uses ${kind} ${name}; if you meant ${intended}, undo this with \`${undo}\``);
}
