import { TidemarkError } from "#base/errors.ts";
import { objectPath } from "../../../operator/adapters/kubernetes/paths.ts";
import { objectKey } from "../../../operator/ports/kubernetes.ts";
import { clusterNameOf } from "../../../operator/reconcilers/cluster-reference.ts";
import { kafkaNameOf } from "../../../operator/reconcilers/user/user-plan.ts";
import { hasPassword, secretNameOf } from "../../../operator/resources/user.ts";
import type { UserResource } from "../../../operator/specs/custom-resources.ts";
import { type Credentials, credentialsIn } from "./admin-credentials.ts";
import { type ClusterApi, placeOf } from "./kubernetes-access.ts";

/**
 * Reads the password of one of the Cluster's Users from its Secret.
 * @param name  NAMESPACE/NAME; a NAME alone is in the Cluster's namespace.
 * @throws TidemarkError BAD_INPUT, REFUSED
 */
export async function userCredentials(name: string, { place: cluster, ask }: ClusterApi): Promise<Credentials> {
  const place = placeOf(name, { option: "--user", namespace: cluster.namespace });
  const called = `User ${objectKey(place)}`;
  const answer = await ask(objectPath({ kind: "User", ...place }));
  if (answer.status === 404) {
    throw new TidemarkError(
      "BAD_INPUT",
      `there is no ${called}; name a User resource, or omit --user for the admin user`,
    );
  }
  if (answer.status !== 200) throw new TidemarkError("REFUSED", `${called} cannot be read: ${answer.message}`);
  const user = answer.body as UserResource;
  const own = objectKey(clusterNameOf(user));
  if (own !== objectKey(cluster)) {
    throw new TidemarkError("BAD_INPUT", `${called} belongs to Cluster ${own}; correct --user or --cluster`);
  }
  if (!hasPassword(user.spec)) {
    throw new TidemarkError("BAD_INPUT", `${called} has no password; name a User with authentication.type Password`);
  }
  return credentialsIn({ namespace: place.namespace, name: secretNameOf(user) }, kafkaNameOf(user), ask);
}
