/** A certificate with what belongs to it, as PEM. */
export interface CertificateFiles {
  /** The certificate, then intermediate ones. */
  readonly chain: string;
  readonly key: string;
  /** The trusted authorities. */
  readonly authorities: string;
}

/** A certificate that servers can use now. */
export interface UsableCertificate {
  readonly validFromMs: number;
  readonly validToMs: number;
  /** Whether clients that connect to this name or IP address accept it. */
  covers(host: string): boolean;
}

/** Signs the certificates of a cluster. The first two functions return what they are given if nothing is due. */
export interface CertificateIssuer {
  /** @param held  what was returned last; null for a new cluster. The text has private keys. */
  renewAuthorities(held: string | null, of: { readonly name: string; readonly nowMs: number }): Promise<string>;
  renewCertificate(
    held: CertificateFiles | null,
    of: {
      readonly authorities: string;
      readonly name: string;
      /** Names and IP addresses that it must be valid for. */
      readonly hosts: readonly string[];
      readonly nowMs: number;
      /** What is held may have further IP addresses. */
      readonly mayKeepAddresses?: boolean;
    },
  ): Promise<CertificateFiles>;
  /** @returns in a few words why servers cannot use the files, if they cannot. */
  inspect(files: CertificateFiles, nowMs: number): UsableCertificate | string;
  /**
   * Why a client rejects this chain of a server, whatever its names; null if it does not.
   * @param of.trusted  the client's CAs as PEM; "" if they are unknown.
   */
  rejection(of: { readonly chain: string; readonly trusted: string }): string | null;
}
