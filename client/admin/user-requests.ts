import { randomBytes } from "node:crypto";
import { TidemarkError } from "#base/errors.ts";
import { shellCommand } from "#base/shell-command.ts";
import { type ScramMechanism, scramMechanismNames, scramMechanisms } from "#contract/users.ts";
import { saltedPasswordOf, saltFrom } from "#contract/verifier.ts";
import { describeUserScramCredentials } from "#protocol/apis/50-describe-user-scram-credentials.ts";
import { alterUserScramCredentials } from "#protocol/apis/51-alter-user-scram-credentials.ts";
import { kafkaErrorIn } from "../errors.ts";
import type { RequestFields } from "../messages.ts";
import type { AdminClient } from "./admin-client.ts";
import { ChangeRequest } from "./change-request.ts";

interface User {
  readonly user: string;
  readonly mechanisms: readonly ScramMechanism[];
}

type Changes = RequestFields<typeof alterUserScramCredentials.request>;

/** The users that have a password, sorted by name. */
export async function usersOf(client: AdminClient): Promise<User[]> {
  // Null also means all users, but Kafka then does not respond to a client that lacks the permission.
  const { results } = await client.request(describeUserScramCredentials, { users: [] });
  return results
    .map(({ user, credentialInfos }) => ({
      user,
      mechanisms: scramMechanismNames.filter((name) =>
        credentialInfos.some(({ mechanism }) => mechanism === scramMechanisms[name].number),
      ),
    }))
    .sort((a, b) => (a.user < b.user ? -1 : 1));
}

/**
 * Sends all changes in one request, because brokers disconnect a user who changes its own password. Kafka rejects a
 * request that names a user twice, and then gets one request for each mechanism.
 */
async function alter(client: AdminClient, changes: Changes): Promise<void> {
  const send = (some: Changes): Promise<void> => {
    const change = new ChangeRequest<typeof alterUserScramCredentials.request>(some);
    // Only credentials that were just listed are deleted.
    return change.settle(client.request(alterUserScramCredentials, change.body), {
      RESOURCE_NOT_FOUND: () => "applied",
    });
  };
  try {
    await send(changes);
  } catch (error) {
    if (kafkaErrorIn(error)?.errorName !== "DUPLICATE_RESOURCE") throw error;
    for (const deletion of changes.deletions) await send({ deletions: [deletion], upsertions: [] });
    for (const upsertion of changes.upsertions) await send({ deletions: [], upsertions: [upsertion] });
  }
}

const noSuchUser = (user: string): TidemarkError =>
  new TidemarkError("BAD_INPUT", `user ${user} does not exist; see \`tidemark users list\``);

export const randomPassword = (): string => randomBytes(24).toString("base64url");

/**
 * Sets the password for both SCRAM mechanisms.
 * @throws TidemarkError BAD_INPUT if `isNew` and the user exists, or if not `isNew` and the user does not.
 */
export async function storePassword(
  client: AdminClient,
  { user, password, isNew }: { readonly user: string; readonly password: string; readonly isNew: boolean },
): Promise<void> {
  const exists = (await usersOf(client)).some((one) => one.user === user);
  if (exists && isNew) {
    const renewCommand = shellCommand(["users", "renew"], [user]);
    const says = `user ${user} already exists; to change its password, run \`${renewCommand}\``;
    throw new TidemarkError("BAD_INPUT", says);
  }
  if (!exists && !isNew) throw noSuchUser(user);
  const upsertions = scramMechanismNames.map((name) => {
    const { salt, ...rest } = saltedPasswordOf(name, password, saltFrom(randomBytes(16).toString("hex")));
    const { number: mechanism } = scramMechanisms[name];
    const salted = { salt: Buffer.from(salt), saltedPassword: Buffer.from(rest.saltedPassword) };
    return { name: user, mechanism, iterations: rest.iterations, ...salted };
  });
  await alter(client, { deletions: [], upsertions });
}

/** Deletes a user's credentials. Its ACLs and quotas stay. @throws TidemarkError BAD_INPUT for an unknown user. */
export async function deleteCredentials(client: AdminClient, user: string): Promise<void> {
  const found = (await usersOf(client)).find((one) => one.user === user);
  if (found === undefined) throw noSuchUser(user);
  const deletions = found.mechanisms.map((name) => ({ name: user, mechanism: scramMechanisms[name].number }));
  await alter(client, { deletions, upsertions: [] });
}
