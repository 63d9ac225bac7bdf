import { TidemarkError } from "#base/errors.ts";
import { userProblem } from "#contract/matchable.ts";
import { ADMIN_USER } from "#contract/users.ts";
import { withAdmin } from "../client/with-admin.ts";
import { deleteCredentials, randomPassword, storePassword, usersOf } from "../../client/admin/user-requests.ts";
import type { ClientOptions } from "../client/broker-access.ts";
import { endWithReader } from "../terminal/exit.ts";
import { type Output, print } from "../terminal/table.ts";
import { rejectName } from "./matchable.ts";
import { passwordIn } from "./password-file.ts";

interface UserOptions extends ClientOptions {
  readonly output: Output;
}

interface PasswordOptions extends UserOptions {
  readonly passwordFile?: string;
  readonly literal?: boolean;
}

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
  const password = given ?? randomPassword();
  await withAdmin(options, (client) => storePassword(client, { user, password, isNew }));
  const done = isNew ? "created" : "password changed";
  const told = given === null ? { password } : {};
  const text = given === null ? `user ${user}: ${done}; its password is ${password}` : `user ${user}: ${done}`;
  print(options.output, { json: { user, ...told }, rows: [[text]] });
}

/** `tidemark users delete`: nobody logs in under the name any more, and clients that have are cut off. */
export async function deleteUser(user: string, options: UserOptions): Promise<void> {
  rejectAdminUser(user);
  await withAdmin(options, (client) => deleteCredentials(client, user));
  print(options.output, { json: { deleted: user }, rows: [[`user ${user} is deleted`]] });
}
