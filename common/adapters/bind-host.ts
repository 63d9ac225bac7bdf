/**
 * The host with which Node binds the same addresses as Kafka's JVM.
 * - 0.0.0.0 includes IPv6, as Node's empty host does. A container engine forwards ::1 to the container's IPv6 address
 *   after it has accepted the connection, so a client of `localhost` would not fall back to IPv4.
 * - `localhost` is 127.0.0.1, even if the resolver lists ::1 first.
 */
export function bindHostOf(host: string): string {
  if (host === "0.0.0.0") return "";
  return host === "localhost" ? "127.0.0.1" : host;
}
