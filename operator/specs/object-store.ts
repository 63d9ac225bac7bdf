import type { RestoreTarget } from "#contract/backup.ts";
import { type S3Settings, storeLocation } from "#contract/object-store-settings.ts";
import { DEFAULT_REGION, type ObjectStoreSpec } from "../resources/object-store.ts";
import { restoreTargetOf } from "../resources/restore.ts";
import type { ClusterResource } from "./custom-resources.ts";
import { hashOf } from "./hash.ts";

/*
 * How `spec.objectStore` and `spec.restore` reach the brokers: their settings, and the volumes with credentials and CA.
 */

/** Part of the names of volumes and mount paths. */
type StoreRole = "object-store" | "restore-source";

interface SecretVolume {
  readonly name: string;
  readonly secretName: string;
  readonly mountPath: string;
  /** The pod gets no other key of the Secret, such as the private key beside a `ca.crt`. */
  readonly keys: readonly string[];
}

const CA_KEY = "ca.crt";
const CREDENTIAL_KEYS = ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"];

const credentialsPathOf = (role: StoreRole): string => `/etc/tidemark-${role}`;
const caPathOf = (role: StoreRole): string => `/etc/tidemark-${role}-ca`;

function settingsOf(spec: ObjectStoreSpec, role: StoreRole): S3Settings {
  const { bucket, prefix = "", endpoint, region = DEFAULT_REGION, forcePathStyle = false, encryption } = spec;
  return {
    kind: "s3",
    ...(endpoint === undefined ? {} : { endpoint: endpoint.replace(/\/$/, "") }),
    region,
    bucket,
    prefix: prefix.replace(/\/$/, ""),
    forcePathStyle,
    ...(encryption === undefined ? {} : { encryption }),
    ...(spec.caSecretName === undefined ? {} : { caFile: `${caPathOf(role)}/${CA_KEY}` }),
    credentials:
      spec.credentials.secretName === undefined
        ? { source: "podIdentity" }
        : { source: "files", directory: credentialsPathOf(role) },
  };
}

export interface StoresJson {
  readonly objectStore?: S3Settings;
  readonly restore?: { readonly source: S3Settings; readonly target: RestoreTarget };
}

/** The part of broker.json. It is empty without a store and a restore, because older brokers reject the fields. */
export const objectStoreJson = ({ spec: { objectStore, restore } }: ClusterResource): StoresJson => ({
  ...(objectStore && { objectStore: settingsOf(objectStore, "object-store") }),
  ...(restore && {
    restore: { source: settingsOf(restore.source, "restore-source"), target: restoreTargetOf(restore) },
  }),
});

/** See `storeLocation`; null without a store. */
export const objectStoreLocationOf = ({ spec }: ClusterResource): string | null =>
  spec.objectStore === undefined ? null : storeLocation(settingsOf(spec.objectStore, "object-store"));

/** Identifies what `spec.restore` asks for, whatever the credentials; null without one. */
export const restoreHashOf = ({ spec: { restore } }: ClusterResource): string | null =>
  restore === undefined
    ? null
    : hashOf([storeLocation(settingsOf(restore.source, "restore-source")), restoreTargetOf(restore)]);

/** For the metadata of the brokers' service account; empty if the spec has no annotations. */
export function serviceAccountMetadataOf({ spec }: ClusterResource): { annotations?: Record<string, string> } {
  const annotations = {
    ...spec.restore?.source.credentials.serviceAccountAnnotations,
    ...spec.objectStore?.credentials.serviceAccountAnnotations,
  };
  return Object.keys(annotations).length === 0 ? {} : { annotations };
}

function secretsOfStore(spec: ObjectStoreSpec | undefined, role: StoreRole): SecretVolume[] {
  const [credentials, ca] = [spec?.credentials.secretName, spec?.caSecretName];
  const ofCredentials = { name: `${role}-credentials`, mountPath: credentialsPathOf(role), keys: CREDENTIAL_KEYS };
  return [
    ...(credentials === undefined ? [] : [{ ...ofCredentials, secretName: credentials }]),
    ...(ca === undefined ? [] : [{ name: `${role}-ca`, mountPath: caPathOf(role), keys: [CA_KEY], secretName: ca }]),
  ];
}

const secretsOf = ({ spec }: ClusterResource): SecretVolume[] => [
  ...secretsOfStore(spec.objectStore, "object-store"),
  ...secretsOfStore(spec.restore?.source, "restore-source"),
];

/** Optional, because a missing Secret must not keep a broker from starting: its probe reports the missing file. */
export const objectStoreVolumes = (cluster: ClusterResource): object[] =>
  secretsOf(cluster).map(({ name, secretName, keys }) => ({
    name,
    secret: { secretName, optional: true, items: keys.map((key) => ({ key, path: key })) },
  }));

/** Whole directories: the kubelet does not update a file that is mounted with `subPath`. */
export const objectStoreMounts = (cluster: ClusterResource): object[] =>
  secretsOf(cluster).map(({ name, mountPath }) => ({ name, mountPath, readOnly: true }));
