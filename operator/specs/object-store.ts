import { type S3Settings, storeLocation } from "#contract/object-store-settings.ts";
import { DEFAULT_REGION, type ObjectStoreSpec } from "../resources/object-store.ts";
import type { ClusterResource } from "./custom-resources.ts";

/* How `spec.objectStore` reaches the brokers: their settings, and the volumes with credentials and CA. */

interface SecretVolume {
  readonly name: string;
  readonly mountPath: string;
  /** The pod gets no other key of the Secret, such as the private key beside a `ca.crt`. */
  readonly keys: readonly string[];
}

const CA_KEY = "ca.crt";
const CA: SecretVolume = { name: "object-store-ca", mountPath: "/etc/tidemark-object-store-ca", keys: [CA_KEY] };
const CREDENTIALS: SecretVolume = {
  name: "object-store-credentials",
  mountPath: "/etc/tidemark-object-store",
  keys: ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"],
};

function settingsOf(spec: ObjectStoreSpec): S3Settings {
  const { bucket, prefix = "", endpoint, region = DEFAULT_REGION, forcePathStyle = false, encryption } = spec;
  return {
    kind: "s3",
    ...(endpoint === undefined ? {} : { endpoint: endpoint.replace(/\/$/, "") }),
    region,
    bucket,
    prefix: prefix.replace(/\/$/, ""),
    forcePathStyle,
    ...(encryption === undefined ? {} : { encryption }),
    ...(spec.caSecretName === undefined ? {} : { caFile: `${CA.mountPath}/${CA_KEY}` }),
    credentials:
      spec.credentials.secretName === undefined
        ? { source: "podIdentity" }
        : { source: "files", directory: CREDENTIALS.mountPath },
  };
}

/** The part of broker.json. It is empty without a store, because older brokers reject the field. */
export const objectStoreJson = ({ spec }: ClusterResource): { readonly objectStore?: S3Settings } =>
  spec.objectStore === undefined ? {} : { objectStore: settingsOf(spec.objectStore) };

/** See `storeLocation`; null without a store. */
export const objectStoreLocationOf = ({ spec }: ClusterResource): string | null =>
  spec.objectStore === undefined ? null : storeLocation(settingsOf(spec.objectStore));

/** For the metadata of the brokers' service account; empty if the spec has no annotations. */
export function serviceAccountMetadataOf({ spec }: ClusterResource): { annotations?: Record<string, string> } {
  const annotations = spec.objectStore?.credentials.serviceAccountAnnotations ?? {};
  return Object.keys(annotations).length === 0 ? {} : { annotations };
}

function secretsOf({ spec: { objectStore } }: ClusterResource): (SecretVolume & { secretName: string })[] {
  const [credentials, ca] = [objectStore?.credentials.secretName, objectStore?.caSecretName];
  return [
    ...(credentials === undefined ? [] : [{ ...CREDENTIALS, secretName: credentials }]),
    ...(ca === undefined ? [] : [{ ...CA, secretName: ca }]),
  ];
}

/** Optional, because a missing Secret must not keep a broker from starting: its probe reports the missing file. */
export const objectStoreVolumes = (cluster: ClusterResource): object[] =>
  secretsOf(cluster).map(({ name, secretName, keys }) => ({
    name,
    secret: { secretName, optional: true, items: keys.map((key) => ({ key, path: key })) },
  }));

/** Whole directories: the kubelet does not update a file that is mounted with `subPath`. */
export const objectStoreMounts = (cluster: ClusterResource): object[] =>
  secretsOf(cluster).map(({ name, mountPath }) => ({ name, mountPath, readOnly: true }));
