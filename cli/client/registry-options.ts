import { Option } from "commander";
import { TidemarkError } from "#base/errors.ts";
import type { RegistrySettings } from "../../client/schemas/registry-settings.ts";
import { readText } from "../local/files.ts";
import { certificatesIn } from "./config/pem.ts";

export interface RegistryOptions {
  readonly schemaRegistry?: string;
  readonly schemaRegistryAuthFile?: string;
  readonly schemaRegistryCaFile?: string;
}

/** The URL has no `argParser`, because Commander quotes a rejected value, and this one may contain a password. */
export const registryOptions = (): Option[] => [
  new Option("--schema-registry <url>", "decode Avro, Protobuf and JSON Schema records with this schema registry"),
  new Option("--schema-registry-auth-file <file>", "authenticate with this file's USER:PASSWORD or Bearer TOKEN"),
  new Option("--schema-registry-ca-file <file>", "trust the CA certificates in this PEM file for the registry"),
];

function reject(message: string): never {
  throw new TidemarkError("BAD_INPUT", message);
}

/** Null without `--schema-registry`. @throws TidemarkError BAD_INPUT, which quotes no credentials. */
export function registrySettings(options: RegistryOptions): RegistrySettings | null {
  const { schemaRegistry, schemaRegistryAuthFile: authFile, schemaRegistryCaFile: caFile } = options;
  if (schemaRegistry === undefined) {
    if (authFile !== undefined) reject("--schema-registry-auth-file requires --schema-registry");
    if (caFile !== undefined) reject("--schema-registry-ca-file requires --schema-registry");
    return null;
  }
  const url = urlOf(schemaRegistry);
  if (caFile !== undefined && !url.startsWith("https:")) reject("--schema-registry-ca-file requires an https URL");
  return {
    url,
    authorization: authFile === undefined ? null : authorizationIn(authFile),
    ca: caFile === undefined ? null : caIn(caFile),
  };
}

function urlOf(text: string): string {
  if (/,\s*https?:/i.test(text)) reject("--schema-registry must be a single URL");
  const url = URL.parse(text);
  if (url === null || !["http:", "https:"].includes(url.protocol)) {
    return reject("--schema-registry must be an http or https URL, such as http://localhost:8081");
  }
  if (url.username !== "" || url.password !== "") {
    reject("--schema-registry must not contain credentials; use --schema-registry-auth-file");
  }
  if (url.search !== "" || url.hash !== "") reject("--schema-registry must not have a query or a fragment");
  return `${url.origin}${url.pathname.replace(/\/+$/, "")}`;
}

const textIn = (file: string): string => readText(file) ?? reject(`${file}: no such file`);

function authorizationIn(file: string): string {
  const [line = ""] = textIn(file).split(/\r?\n/, 1);
  const token = /^Bearer +([!-~]+)\s*$/i.exec(line)?.[1];
  if (token !== undefined) return `Bearer ${token}`;
  if (line.includes("\ufffd") || line.includes("\0")) reject(`${file}: is not valid UTF-8; save the file as UTF-8`);
  if (!/^[^:]+:/.test(line)) reject(`${file}: the first line must be USER:PASSWORD or Bearer TOKEN`);
  return `Basic ${Buffer.from(line).toString("base64")}`;
}

const caIn = (file: string): string =>
  certificatesIn(textIn(file), (problem) => reject(`${file}: ${problem}`))
    .map((certificate) => certificate.toString())
    .join("");
