import { newAuthority, newCertificate } from "#adapters/tls/authority.ts";

const DAY_MS = 86_400_000;

/** As PEM, under the names that node:tls has for them. */
export interface Secrets {
  readonly key: string;
  readonly cert: string;
  readonly ca: string;
}

/** A key and a certificate for this machine, like those of `tidemark up --secure`, from an authority of their own. */
export async function loopbackCertificate(name: string): Promise<Secrets> {
  const validity = { fromMs: Date.now() - DAY_MS, toMs: Date.now() + DAY_MS };
  const authority = await newAuthority("bench", validity);
  const { key, certificate } = await newCertificate(authority, { name, hosts: ["localhost", "127.0.0.1"], validity });
  return { key, cert: certificate, ca: authority.certificate };
}
