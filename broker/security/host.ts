/** An address as rules name it: a socket that listens on all interfaces writes 10.0.0.1 as ::ffff:10.0.0.1. */
export const plainAddress = (address: string): string => address.replace(/^::ffff:(?=[\d.]+$)/i, "");

const IPV6_GROUPS = 8;

/** Where an address belongs to: of IPv6 its /64 network, in which anybody has as many addresses as he likes. */
export function networkOf(address: string): string {
  if (!address.includes(":")) return address;
  const [head = "", tail] = address.split("::");
  const [first, last] = [head, tail ?? ""].map((part) => part.split(":").filter((group) => group !== ""));
  const zeros = tail === undefined ? 0 : IPV6_GROUPS - first!.length - last!.length;
  return [...first!, ...Array<string>(Math.max(0, zeros)).fill("0"), ...last!].slice(0, IPV6_GROUPS / 2).join(":");
}
