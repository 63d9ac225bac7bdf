import { firstFreePort } from "#adapters/free-port.ts";

export const LOOPBACK = "127.0.0.1";

/** Unprivileged ports to which browsers refuse to connect, because other protocols use them. */
const BLOCKED_PORTS = [
  1719, 1720, 1723, 2049, 3659, 4045, 4190, 5060, 5061, 6000, 6566, 6665, 6666, 6667, 6668, 6669, 6679, 6697, 10_080,
];

export const isBlockedByBrowsers = (port: number): boolean => BLOCKED_PORTS.includes(port);

/** @throws TidemarkError PORT_IN_USE */
export const freeConsolePort = (from: number, reserved: readonly number[] = []): Promise<number> =>
  firstFreePort(LOOPBACK, from, new Set([...reserved, ...BLOCKED_PORTS]));
