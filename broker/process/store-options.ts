import type { RestoreTarget } from "#contract/backup.ts";
import type { ObjectStoreSettings, S3Settings, StoreCredentials } from "#contract/object-store-settings.ts";
import type { OptionsReader } from "./options-reader.ts";

const S3_KEYS = [
  "kind",
  "endpoint",
  "region",
  "bucket",
  "prefix",
  "forcePathStyle",
  "encryption",
  "caFile",
  "credentials",
];
const TARGET_KEYS = ["clusterId", "timeMs", "name", "allowPartial"];

/** The field `objectStore` of an options file; null if it is absent. */
export function objectStoreOf(reader: OptionsReader, value: unknown): ObjectStoreSettings | null {
  return value === undefined ? null : settingsOf(reader, value, "objectStore");
}

/** The restore point that a new cluster starts from. */
export interface RestoreOptions {
  readonly source: ObjectStoreSettings;
  readonly target: RestoreTarget;
}

/** The field `restore` of an options file; null if it is absent. */
export function restoreOf(reader: OptionsReader, value: unknown): RestoreOptions | null {
  if (value === undefined) return null;
  const { source, target = {} } = reader.object(value, "restore", ["source", "target"]);
  const path = "restore.target";
  const { clusterId, timeMs, name, allowPartial } = reader.object(target, path, TARGET_KEYS);
  return {
    source: settingsOf(reader, source, "restore.source"),
    target: {
      clusterId: clusterId === undefined ? undefined : reader.text(clusterId, `${path}.clusterId`),
      timeMs: timeMs === undefined ? undefined : reader.number(timeMs, `${path}.timeMs`, Number.MAX_SAFE_INTEGER),
      name: name === undefined ? undefined : reader.text(name, `${path}.name`),
      allowPartial: allowPartial === true,
    },
  };
}

function settingsOf(reader: OptionsReader, value: unknown, path: string): ObjectStoreSettings {
  const store = reader.object(value, path, [...S3_KEYS, "path"]);
  const text = (key: string): string => reader.text(store[key], `${path}.${key}`);
  const optionalText = (key: string): string | undefined => (store[key] === undefined ? undefined : text(key));
  if (store["kind"] === "directory") return { kind: "directory", path: text("path") };
  if (store["kind"] !== "s3") reader.fail(`${path}.kind must be s3 or directory`);
  return {
    kind: "s3",
    endpoint: optionalText("endpoint"),
    region: text("region"),
    bucket: text("bucket"),
    prefix: text("prefix"),
    forcePathStyle: store["forcePathStyle"] === true,
    encryption: encryptionOf(reader, store["encryption"], `${path}.encryption`),
    caFile: optionalText("caFile"),
    credentials: credentialsOf(reader, store["credentials"], `${path}.credentials`),
  };
}

function encryptionOf(reader: OptionsReader, value: unknown, path: string): S3Settings["encryption"] {
  if (value === undefined) return undefined;
  const { type, kmsKeyId } = reader.object(value, path, ["type", "kmsKeyId"]);
  if (type !== "AES256" && type !== "aws:kms") return reader.fail(`${path}.type must be AES256 or aws:kms`);
  return { type, kmsKeyId: kmsKeyId === undefined ? undefined : reader.text(kmsKeyId, `${path}.kmsKeyId`) };
}

function credentialsOf(reader: OptionsReader, value: unknown, path: string): StoreCredentials {
  const { source, directory } = reader.object(value, path, ["source", "directory"]);
  if (source === "files") return { source, directory: reader.text(directory, `${path}.directory`) };
  if (source === "environment" || source === "podIdentity" || source === "instanceMetadata") return { source };
  return reader.fail(`${path}.source must be files, environment, podIdentity or instanceMetadata`);
}
