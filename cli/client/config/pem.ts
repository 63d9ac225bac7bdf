import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";

/** Ends the reading of a store with what is wrong with it. */
export type Reject = (problem: string) => never;

/**
 * The blocks whose label matches, in the form that OpenSSL demands. In a properties file the line breaks of a block are
 * usually spaces, or gone.
 */
function blocksOf(text: string, label: RegExp): string[] {
  const blocks = text.matchAll(/-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END \1-----/gs);
  return [...blocks]
    .filter(([, name = ""]) => label.test(name))
    .map(([, name, body = ""]) => {
      // OpenSSL's traditional encrypted keys have two header lines.
      const [whole = "", cipher] = /^\s*Proc-Type: 4,ENCRYPTED\s*DEK-Info: (\S+)/.exec(body) ?? [];
      const headers = cipher === undefined ? "" : `Proc-Type: 4,ENCRYPTED\nDEK-Info: ${cipher}\n\n`;
      const lines =
        body
          .slice(whole.length)
          .replace(/\s/g, "")
          .match(/.{1,64}/g) ?? [];
      return `-----BEGIN ${name}-----\n${headers}${lines.join("\n")}\n-----END ${name}-----\n`;
    });
}

/** At least one. */
export function certificatesIn(text: string, reject: Reject): X509Certificate[] {
  const blocks = blocksOf(text, /CERTIFICATE$/);
  if (blocks.length === 0) reject("has no PEM certificate");
  try {
    return blocks.map((block) => new X509Certificate(block));
  } catch {
    return reject("has a certificate that is damaged");
  }
}

/** @param password  gives `ssl.key.password`; called only for an encrypted key. */
export function privateKeyIn(text: string, password: () => string | undefined, reject: Reject): KeyObject {
  const [key, ...others] = blocksOf(text, /PRIVATE KEY$/);
  if (key === undefined) return reject("has no PEM private key");
  if (others.length > 0) reject("has several private keys; keep one");
  const isEncrypted = /^(-----BEGIN |Proc-Type: 4,)ENCRYPTED/m.test(key);
  const passphrase = isEncrypted ? (password() ?? reject("has an encrypted key; set ssl.key.password")) : "";
  try {
    return createPrivateKey({ key, passphrase });
  } catch (error) {
    if (!isEncrypted) return reject("has a private key that is damaged");
    if ((error as NodeJS.ErrnoException).code !== "ERR_OSSL_EVP_UNSUPPORTED") {
      return reject("has a key that ssl.key.password does not decrypt");
    }
    return reject(
      "has a key encrypted with DES, RC2 or RC4, which is not supported; use `openssl pkcs8 -topk8 -v2 aes256`",
    );
  }
}
