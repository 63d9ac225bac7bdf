export interface Address {
  readonly host: string;
  readonly port: number;
}

/** Where to connect to instead of the addresses that brokers advertise. */
export interface Dial {
  /** As far as is known already; the address itself where nothing is. */
  known(address: Address): Address;
  /** The same, after a look at who there is now if need be. @throws TidemarkError when no retry can connect. */
  find(address: Address): Promise<Address>;
}

/** Connects to the addresses that brokers advertise. */
export const directDial: Dial = { known: (address) => address, find: (address) => Promise.resolve(address) };
