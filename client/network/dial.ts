export interface Address {
  readonly host: string;
  readonly port: number;
}

/** Parses `host:port`; an IPv6 host is in brackets. */
export function addressOf(broker: string): Address {
  const at = broker.lastIndexOf(":");
  return { host: broker.slice(0, at).replace(/^\[(.*)\]$/, "$1"), port: Number(broker.slice(at + 1)) };
}

/** Where to connect to instead of the addresses that brokers advertise. */
export interface Dial {
  /** The target that is already known for the address, or else the address itself. */
  known(address: Address): Address;
  /** Like `known`, but looks the target up if needed. @throws TidemarkError when no retry can connect. */
  find(address: Address): Promise<Address>;
}

/** Connects to the addresses that brokers advertise. */
export const directDial: Dial = { known: (address) => address, find: (address) => Promise.resolve(address) };
