/** Where a broker finds its S3 credentials. Files are reread, so credentials rotate without a restart. */
export type StoreCredentials =
  /** The directory has the files AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, optionally, AWS_SESSION_TOKEN. */
  | { readonly source: "files"; readonly directory: string }
  /** The environment variables of those names; without them AWS_PROFILE, pod identity or the default profile. */
  | { readonly source: "environment" }
  /** The role of the EC2 instance. */
  | { readonly source: "instanceMetadata" }
  /** A web identity token (IRSA) or a container credentials endpoint (EKS Pod Identity); never the node's role. */
  | { readonly source: "podIdentity" };

export interface S3Settings {
  readonly kind: "s3";
  /** An http or https URL. Absent: Amazon S3 in `region`. */
  readonly endpoint?: string | undefined;
  readonly region: string;
  readonly bucket: string;
  /** Without a leading or trailing slash; may be empty. */
  readonly prefix: string;
  readonly forcePathStyle: boolean;
  readonly encryption?: { readonly type: "AES256" | "aws:kms"; readonly kmsKeyId?: string | undefined } | undefined;
  /** A PEM file with the CA certificates of the endpoint. Absent: the system's CAs. */
  readonly caFile?: string | undefined;
  readonly credentials: StoreCredentials;
}

export interface DirectorySettings {
  readonly kind: "directory";
  /** Absolute. */
  readonly path: string;
}

/** The field `objectStore` of a broker's options. */
export type ObjectStoreSettings = S3Settings | DirectorySettings;

/** Identifies the objects of a store. Credentials, region, CA and encryption may change without moving them. */
export function storeLocation(settings: ObjectStoreSettings): string {
  if (settings.kind === "directory") return `file://${settings.path}`;
  const { bucket, prefix, endpoint } = settings;
  const server = endpoint === undefined ? "" : `?endpoint=${URL.parse(endpoint)?.origin ?? endpoint}`;
  return `s3://${bucket}${prefix === "" ? "" : `/${prefix}`}${server}`;
}
