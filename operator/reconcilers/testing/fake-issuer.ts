import type { Clock } from "#base/clock.ts";
import type { CertificateFiles, CertificateIssuer } from "../../ports/certificate-issuer.ts";

/** Synchronous, as the reconcilers of version 0.7.0 call them. */
export const fakeRenewals = {
  renewAuthorities: (held: string | null, { name }: { name: string }): string => held ?? `authority of ${name}`,
  renewCertificate: (
    held: CertificateFiles | null,
    { authorities, hosts }: { authorities: string; hosts: readonly string[] },
  ): CertificateFiles => (held?.chain === hosts.join() ? held : { chain: hosts.join(), key: "key", authorities }),
};

/** An issuer for simulated time. Real signing needs the event loop, which a simulation does not wait for. */
export const fakeIssuer = (clock: Clock): CertificateIssuer => ({
  renewAuthorities: async (held, of) => fakeRenewals.renewAuthorities(held, of),
  renewCertificate: async (held, of) => fakeRenewals.renewCertificate(held, of),
  rejection: ({ chain, trusted }) => {
    const signer = /signed by (\w+)/.exec(chain)?.[1] ?? "";
    return trusted === "" || trusted.includes(signer) ? null : "the certificate is not signed by a CA in ca.crt";
  },
  inspect: ({ chain, key }) => {
    const covers = (host: string): boolean => chain.split(",").includes(host);
    if (key !== "key") return "the private key is not that of the certificate";
    return { validFromMs: clock.now(), validToMs: clock.now() + 90 * 86_400_000, covers };
  },
});
