import { processHostOf } from "../../../contract/process-host.ts";
import { type KeyPair, newAuthority, newCertificate } from "../authority.ts";
import { type Certificates, type Credentials, type CertificateFiles, credentialsOf } from "../credentials.ts";

const HOUR_MS = 3_600_000;

/** Valid for an hour in both directions. */
export const thisHour = () => ({ fromMs: Date.now() - HOUR_MS, toMs: Date.now() + HOUR_MS });

export const authorityOf = (name: string): Promise<KeyPair> => newAuthority(name, thisHour());

/** What a process of the cluster `shop` has, on this machine. */
export async function processFiles(
  authority: KeyPair,
  { cluster = "shop", validity = thisHour() } = {},
): Promise<CertificateFiles> {
  const hosts = [processHostOf(cluster), "localhost", "127.0.0.1"];
  const { certificate, key } = await newCertificate(authority, { name: cluster, hosts, validity });
  return { chain: certificate, key, authorities: authority.certificate };
}

export const processCredentials = async (
  authority: KeyPair,
  options: { cluster?: string } = {},
): Promise<Credentials> => credentialsOf(await processFiles(authority, options), Date.now());

export const always = (current: Credentials): Certificates => ({ current });
