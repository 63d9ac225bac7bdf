import type { RestoreTarget } from "#contract/backup.ts";
import {
  AZURE_ACCOUNT_KEY,
  AZURE_SAS_TOKEN,
  type BucketSettings,
  GCS_KEY_FILE,
  storeLocation,
} from "#contract/object-store-settings.ts";
import { googleAudiencesOf } from "#contract/store-names.ts";
import { DEFAULT_REGION, type ObjectStoreSpec } from "../resources/object-store.ts";
import { restoreTargetOf } from "../resources/restore.ts";
import type { ClusterResource } from "./custom-resources.ts";
import { hashOf } from "./hash.ts";

/*
 * How `spec.objectStore` and `spec.restore` reach the brokers: their settings, and the volumes with credentials and CA.
 */

/** Part of the names of volumes and mount paths. */
type StoreRole = "object-store" | "restore-source";

interface StoreVolume {
  readonly name: string;
  readonly mountPath: string;
  readonly source: object;
}

const CA_KEY = "ca.crt";
const CREDENTIAL_KEYS = {
  S3: ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"],
  Azure: [AZURE_ACCOUNT_KEY, AZURE_SAS_TOKEN],
  GCS: [GCS_KEY_FILE],
};
const TOKEN_FILE = "token";
const TOKEN_LIFETIME_SECONDS = 3600;

const credentialsPathOf = (role: StoreRole): string => `/etc/tidemark-${role}`;
const caPathOf = (role: StoreRole): string => `/etc/tidemark-${role}-ca`;

function settingsOf(spec: ObjectStoreSpec, role: StoreRole): BucketSettings {
  const { provider, account = "", region = DEFAULT_REGION, forcePathStyle = false, encryption } = spec;
  const { secretName, workloadIdentityProvider = "" } = spec.credentials;
  const server = spec.endpoint === undefined ? {} : { endpoint: spec.endpoint.replace(/\/$/, "") };
  const bucket = { bucket: spec.bucket, prefix: (spec.prefix ?? "").replace(/\/$/, "") };
  const ca = spec.caSecretName === undefined ? {} : { caFile: `${caPathOf(role)}/${CA_KEY}` };
  const directory = credentialsPathOf(role);
  const files = secretName === undefined ? null : ({ source: "files", directory } as const);
  if (provider === "GCS") {
    const audience = googleAudiencesOf(workloadIdentityProvider).exchange;
    const identity = { source: "podIdentity", tokenFile: `${directory}/${TOKEN_FILE}`, audience } as const;
    return { kind: "gcs", ...server, ...bucket, ...ca, credentials: files ?? identity };
  }
  const credentials = files ?? ({ source: "podIdentity" } as const);
  if (provider === "Azure") return { kind: "azure", ...server, account, ...bucket, ...ca, credentials };
  return {
    kind: "s3",
    ...server,
    region,
    ...bucket,
    forcePathStyle,
    ...(encryption && { encryption }),
    ...ca,
    credentials,
  };
}

export interface StoresJson {
  readonly objectStore?: BucketSettings;
  readonly restore?: { readonly source: BucketSettings; readonly target: RestoreTarget };
}

/** The part of broker.json. It is empty without a store and a restore. */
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

/** Azure's webhook injects the identity only into pods with this label. */
export function objectStorePodLabels({ spec }: ClusterResource): Record<string, string> {
  const stores = [spec.objectStore, spec.restore?.source];
  const isUsed = stores.some((store) => store?.provider === "Azure" && store.credentials.podIdentity === true);
  return isUsed ? { "azure.workload.identity/use": "true" } : {};
}

/**
 * Optional, because a missing Secret must not keep a broker from starting: its probe reports the missing file. The pod
 * gets no other key of the Secret, such as the private key beside a `ca.crt`.
 */
const secretSource = (secretName: string, keys: readonly string[]): object => ({
  secret: { secretName, optional: true, items: keys.map((key) => ({ key, path: key })) },
});

/** Null if the platform's webhook injects the credentials. */
function credentialsSource({ provider = "S3", credentials }: ObjectStoreSpec): object | null {
  const { secretName, workloadIdentityProvider } = credentials;
  if (secretName !== undefined) return secretSource(secretName, CREDENTIAL_KEYS[provider]);
  if (workloadIdentityProvider === undefined) return null;
  const audience = googleAudiencesOf(workloadIdentityProvider).token;
  const serviceAccountToken = { audience, expirationSeconds: TOKEN_LIFETIME_SECONDS, path: TOKEN_FILE };
  return { projected: { sources: [{ serviceAccountToken }] } };
}

function volumesOfStore(spec: ObjectStoreSpec | undefined, role: StoreRole): StoreVolume[] {
  if (spec === undefined) return [];
  const [source, ca] = [credentialsSource(spec), spec.caSecretName];
  return [
    ...(source === null ? [] : [{ name: `${role}-credentials`, mountPath: credentialsPathOf(role), source }]),
    ...(ca === undefined
      ? []
      : [{ name: `${role}-ca`, mountPath: caPathOf(role), source: secretSource(ca, [CA_KEY]) }]),
  ];
}

const volumesOf = ({ spec }: ClusterResource): StoreVolume[] => [
  ...volumesOfStore(spec.objectStore, "object-store"),
  ...volumesOfStore(spec.restore?.source, "restore-source"),
];

export const objectStoreVolumes = (cluster: ClusterResource): object[] =>
  volumesOf(cluster).map(({ name, source }) => ({ name, ...source }));

/** Whole directories: the kubelet does not update a file that is mounted with `subPath`. */
export const objectStoreMounts = (cluster: ClusterResource): object[] =>
  volumesOf(cluster).map(({ name, mountPath }) => ({ name, mountPath, readOnly: true }));
