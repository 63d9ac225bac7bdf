import { TidemarkError } from "#base/errors.ts";
import type { ApiAnswer } from "../../../operator/adapters/kubernetes/api-request.ts";
import { objectPath } from "../../../operator/adapters/kubernetes/paths.ts";
import type { KubernetesObject, ObjectName } from "../../../operator/ports/kubernetes.ts";
import type { Listener } from "../../../operator/specs/broker-json.ts";
import { mechanismsOf } from "../../../operator/resources/security.ts";
import { passwordIn } from "../../../operator/specs/admin-user.ts";
import { namesOf } from "../../../operator/specs/naming.ts";
import { ADMIN_USER, isPasswordMechanism } from "#contract/users.ts";
import { PLAIN } from "../client-security.ts";
import type { ClientSecurity } from "../../../client/security.ts";

/**
 * What a command logs in with at a Cluster's listener: the first user's Secret, for those who may read it.
 * @throws TidemarkError REFUSED
 */
export async function securityAt(
  { name: listener, authentication }: Listener,
  { namespace, name }: ObjectName,
  ask: (path: string) => Promise<ApiAnswer>,
): Promise<ClientSecurity> {
  if (authentication === undefined) return PLAIN;
  const mechanism = mechanismsOf(authentication).find(isPasswordMechanism);
  if (mechanism === undefined) {
    const says = `listener ${listener} does not accept passwords; pass a token or certificate with --command-config`;
    throw new TidemarkError("REFUSED", says);
  }
  const secret = namesOf(name).adminSecret;
  const answer = await ask(objectPath({ kind: "Secret", namespace, name: secret }));
  const password = answer.status === 200 ? passwordIn(answer.body as KubernetesObject) : null;
  if (password === null) {
    const why = answer.status === 200 ? "it has no password" : answer.message;
    const says = `the listener requires authentication, and Secret ${namespace}/${secret} cannot be used: ${why}`;
    throw new TidemarkError("REFUSED", `${says}; pass your own credentials with --command-config`);
  }
  return { sasl: { mechanism, username: ADMIN_USER, password } };
}
