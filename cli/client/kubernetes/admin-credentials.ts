import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import type { PasswordLogin } from "#contract/client-access.ts";
import type { ApiAnswer } from "../../../operator/adapters/kubernetes/api-request.ts";
import { objectPath } from "../../../operator/adapters/kubernetes/paths.ts";
import { type KubernetesObject, type ObjectName, objectKey } from "../../../operator/ports/kubernetes.ts";
import type { Listener } from "../../../operator/specs/broker-json.ts";
import { mechanismsOf } from "../../../operator/resources/security.ts";
import { passwordIn } from "../../../operator/specs/admin-user.ts";
import { namesOf } from "../../../operator/specs/naming.ts";
import { ADMIN_USER, isPasswordMechanism } from "#contract/users.ts";
import { PLAIN } from "../client-security.ts";
import type { ClientSecurity } from "../../../client/security.ts";

type Ask = (path: string) => Promise<ApiAnswer>;

/**
 * What a command logs in with at a Cluster's listener: the first user's Secret, for those who may read it.
 * @throws TidemarkError REFUSED
 */
export async function securityAt(
  { name: listener, authentication }: Listener,
  place: ObjectName,
  ask: Ask,
): Promise<ClientSecurity> {
  if (authentication === undefined) return PLAIN;
  const mechanism = mechanismsOf(authentication).find(isPasswordMechanism);
  if (mechanism === undefined) {
    const says = `listener ${listener} does not accept passwords; pass a token or certificate with --command-config`;
    throw new TidemarkError("REFUSED", says);
  }
  try {
    return { sasl: { mechanism, ...(await adminCredentials(place, ask)) } };
  } catch (cause) {
    if (!isTidemarkError(cause)) throw cause;
    const says = `the listener requires authentication, and ${cause.message}`;
    throw new TidemarkError("REFUSED", `${says}; pass your own credentials with --command-config`, { cause });
  }
}

export type Credentials = Omit<PasswordLogin, "mechanism">;

/** @throws TidemarkError REFUSED if the Secret cannot be read, or has no password. */
export async function credentialsIn(secret: ObjectName, username: string, ask: Ask): Promise<Credentials> {
  const answer = await ask(objectPath({ kind: "Secret", ...secret }));
  const password = answer.status === 200 ? passwordIn(answer.body as KubernetesObject) : null;
  if (password !== null) return { username, password };
  const why = answer.status === 200 ? "it has no password" : answer.message;
  throw new TidemarkError("REFUSED", `Secret ${objectKey(secret)} cannot be used: ${why}`);
}

/** @throws TidemarkError REFUSED */
export const adminCredentials = ({ namespace, name }: ObjectName, ask: Ask): Promise<Credentials> =>
  credentialsIn({ namespace, name: namesOf(name).adminSecret }, ADMIN_USER, ask);
