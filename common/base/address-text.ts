/** `host:port`, with an IPv6 address in brackets. */
export const addressText = ({ host, port }: { readonly host: string; readonly port: number }): string =>
  `${host.includes(":") ? `[${host}]` : host}:${port}`;

/** A name such as 127.0.0.256 is not an IP address, so DNS could resolve it to any host. */
export const isLoopback = (host: string): boolean =>
  /^(localhost|::1|127(\.(25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)){3})$/.test(host);
