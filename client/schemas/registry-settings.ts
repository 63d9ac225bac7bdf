/** A Confluent-compatible schema registry. Plain data, so that it can be sent to a worker thread. */
export interface RegistrySettings {
  /** Without credentials and without a final slash. */
  readonly url: string;
  /** The value of the Authorization header. */
  readonly authorization: string | null;
  /** PEM certificates that replace the system's CAs. */
  readonly ca: string | null;
}
