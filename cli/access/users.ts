import { randomBytes } from "node:crypto";
import { TidemarkError } from "#base/errors.ts";
import { ADMIN_USER, type ScramMechanism, scramMechanismNames, scramMechanisms } from "#contract/users.ts";
import { saltedPasswordOf, saltFrom } from "#contract/verifier.ts";
import { withAdmin } from "../client/with-admin.ts";
import { describeUserScramCredentials } from "../../broker/wire/apis/50-describe-user-scram-credentials.ts";
import { alterUserScramCredentials } from "../../broker/wire/apis/51-alter-user-scram-credentials.ts";
import type { AdminClient } from "../../client/admin/admin-client.ts";
import type { ClientOptions } from "../client/broker-access.ts";
import { kafkaErrorIn } from "../../client/errors.ts";
import type { RequestFields } from "../../client/messages.ts";
import { endWithReader } from "../terminal/exit.ts";
import { type Output, print } from "../terminal/table.ts";
import { rejectName, userProblem } from "./matchable.ts";
import { passwordIn } from "./password-file.ts";

interface UserOptions extends ClientOptions {
  readonly output: Output;
}

interface PasswordOptions extends UserOptions {
  readonly passwordFile?: string;
  readonly literal?: boolean;
}

interface User {
  readonly user: string;
  readonly mechanisms: readonly ScramMechanism[];
}

type Changes = RequestFields<typeof alterUserScramCredentials.request>;

async function usersOf(client: AdminClient): Promise<User[]> {
  const { results } = await client.request(describeUserScramCredentials, { users: null });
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
 * All in one request: brokers cut off a user who changes its own password. Kafka refuses a request that names a user
 * twice, and gets one for each mechanism.
 */
async function alter(client: AdminClient, changes: Changes): Promise<void> {
  const send = (some: Changes): Promise<unknown> => client.request(alterUserScramCredentials, some);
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

/**
 * Commands log in with the first user's password as it stands in its file or Secret, and the cluster sets it from
 * there. @throws TidemarkError BAD_INPUT
 */
function rejectAdminUser(user: string): void {
  if (user !== ADMIN_USER) return;
  const place = "`admin-password` in the data directory, or in Secret NAME-admin on Kubernetes";
  const says = `user ${user} is managed by the cluster; to change its password, edit ${place}`;
  throw new TidemarkError("BAD_INPUT", says);
}

/** `tidemark users list`: who can log in, and how. */
export async function listUsers(options: UserOptions): Promise<void> {
  endWithReader();
  const users = await withAdmin(options, usersOf);
  const rows = users.map(({ user, mechanisms }) => [user, mechanisms.join(", ")]);
  print(options.output, { json: users, rows: [["USER", "MECHANISMS"], ...rows] });
}

/** `tidemark users create` and `renew`: a password for both mechanisms; without a file a random one, which is told. */
export async function setPassword(
  user: string,
  options: PasswordOptions,
  { isNew }: { readonly isNew: boolean },
): Promise<void> {
  if (!isNew) rejectAdminUser(user);
  else if (options.literal !== true) rejectName(userProblem(user), { what: "user", name: user });
  const { passwordFile } = options;
  const given = passwordFile === undefined ? null : await passwordIn(passwordFile);
  const password = given ?? randomBytes(24).toString("base64url");
  await withAdmin(options, async (client) => {
    const isThere = (await usersOf(client)).some((one) => one.user === user);
    if (isThere && isNew) {
      const says = `user ${user} already exists; to change its password, run \`tidemark users renew ${user}\``;
      throw new TidemarkError("BAD_INPUT", says);
    }
    if (!isThere && !isNew) throw noSuchUser(user);
    const upsertions = scramMechanismNames.map((name) => {
      const { salt, ...rest } = saltedPasswordOf(name, password, saltFrom(randomBytes(16).toString("hex")));
      const { number: mechanism } = scramMechanisms[name];
      const salted = { salt: Buffer.from(salt), saltedPassword: Buffer.from(rest.saltedPassword) };
      return { name: user, mechanism, iterations: rest.iterations, ...salted };
    });
    await alter(client, { deletions: [], upsertions });
  });
  const done = isNew ? "created" : "password changed";
  const told = given === null ? { password } : {};
  const text = given === null ? `user ${user}: ${done}; its password is ${password}` : `user ${user}: ${done}`;
  print(options.output, { json: { user, ...told }, rows: [[text]] });
}

/** `tidemark users delete`: nobody logs in under the name any more, and clients that have are cut off. */
export async function deleteUser(user: string, options: UserOptions): Promise<void> {
  rejectAdminUser(user);
  await withAdmin(options, async (client) => {
    const found = (await usersOf(client)).find((one) => one.user === user);
    if (found === undefined) throw noSuchUser(user);
    const deletions = found.mechanisms.map((name) => ({ name: user, mechanism: scramMechanisms[name].number }));
    await alter(client, { deletions, upsertions: [] });
  });
  print(options.output, { json: { deleted: user }, rows: [[`user ${user} is deleted`]] });
}
