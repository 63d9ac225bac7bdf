import { parseJson } from "#base/shape.ts";
import { BINDING_FILES } from "#contract/client-access.ts";
import { dataOf, type KubernetesObject } from "../ports/kubernetes.ts";
import { secretNameOf } from "../resources/user.ts";
import { base64, secretText } from "./certificates.ts";
import type { UserResource } from "./custom-resources.ts";
import { changesOf } from "./merge-patch.ts";
import { MANAGED_LABELS, ownerOf, RENEW_PASSWORD_ANNOTATION, SECRET_METADATA_ANNOTATION } from "./naming.ts";

type Texts = Readonly<Record<string, string>>;

interface Metadata {
  readonly labels: Texts;
  readonly annotations: Texts;
}

/** What the operator sets, and what the User asks for besides. */
function metadataOf({ metadata, spec }: UserResource): Metadata {
  const { labels = {}, annotations = {} } = spec.secretMetadata ?? {};
  const renewal = metadata.annotations?.[RENEW_PASSWORD_ANNOTATION];
  const asked = { labels: Object.keys(labels), annotations: Object.keys(annotations) };
  return {
    labels: { ...labels, "app.kubernetes.io/part-of": "tidemark", ...MANAGED_LABELS },
    annotations: {
      ...annotations,
      [SECRET_METADATA_ANNOTATION]: JSON.stringify(asked),
      ...(renewal === undefined ? {} : { [RENEW_PASSWORD_ANNOTATION]: renewal }),
    },
  };
}

/** The Secret with which clients of a User connect. It goes with the User. */
export const userSecretOf = (user: UserResource, files: Texts): KubernetesObject => ({
  apiVersion: "v1",
  kind: "Secret",
  metadata: {
    name: secretNameOf(user),
    namespace: user.metadata.namespace ?? "",
    ownerReferences: [ownerOf(user)],
    ...metadataOf(user),
  },
  type: "servicebinding.io/kafka",
  stringData: files,
});

/** The JSON merge patch of `data` that gives a Secret these client files, and removes all others. */
export function clientFileChanges(secret: KubernetesObject, files: Texts): Record<string, string | null> {
  const wanted = Object.fromEntries(Object.entries(files).map(([name, text]) => [name, base64(text)]));
  return changesOf(dataOf(secret), wanted, BINDING_FILES);
}

/** As a JSON merge patch, what has to change in the Secret that is there; null when nothing has. */
export function userSecretPatch(secret: KubernetesObject, user: UserResource, files: Texts): object | null {
  const { labels, annotations } = metadataOf(user);
  const before = askedBefore(secret);
  const changes = {
    data: clientFileChanges(secret, files),
    labels: changesOf(secret.metadata.labels ?? {}, labels, before.labels),
    annotations: changesOf(secret.metadata.annotations ?? {}, annotations, before.annotations),
  };
  if (hasOwner(secret) && Object.values(changes).every((change) => Object.keys(change).length === 0)) return null;
  const adoption = hasOwner(secret) ? {} : { ownerReferences: [ownerOf(user)] };
  return { data: changes.data, metadata: { labels: changes.labels, annotations: changes.annotations, ...adoption } };
}

export const hasOwner = ({ metadata: { ownerReferences = [] } }: KubernetesObject): boolean =>
  ownerReferences.length > 0;

/** Whether the operator wrote the Secret for this Kafka user, and it has lost its owner, as in a restore. */
export const isRestoredSecret = (secret: KubernetesObject, username: string): boolean =>
  !hasOwner(secret) &&
  Object.entries(MANAGED_LABELS).every(([label, value]) => secret.metadata.labels?.[label] === value) &&
  textIn(secret, "provider") === "tidemark" &&
  textIn(secret, "username") === username;

function askedBefore(secret: KubernetesObject): { labels: readonly string[]; annotations: readonly string[] } {
  const nothing = { labels: [], annotations: [] };
  const noted = secret.metadata.annotations?.[SECRET_METADATA_ANNOTATION] ?? "{}";
  return { ...nothing, ...(parseJson(noted) as Partial<typeof nothing> | undefined) };
}

/** Another password is asked for than the one in the Secret. */
export const isRenewalRequested = (secret: KubernetesObject, { metadata }: UserResource): boolean => {
  const asked = metadata.annotations?.[RENEW_PASSWORD_ANNOTATION];
  return asked !== undefined && asked !== secret.metadata.annotations?.[RENEW_PASSWORD_ANNOTATION];
};

/** Text of a key of a Secret; null when it has none, or an empty one. */
export const textIn = (secret: KubernetesObject | null, key: string): string | null => secretText(secret, key) || null;
