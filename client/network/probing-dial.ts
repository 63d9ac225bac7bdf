import { TidemarkError } from "#base/errors.ts";
import type { ClientSecurity } from "../security.ts";
import type { Dial } from "./dial.ts";
import { probeListener } from "./listener-probe.ts";

/** Shorter than the client's connect timeout. */
const RESPONSE_TIMEOUT_MS = 2000;
/** A closed port: connecting fails immediately, and the client tries another broker. */
export const NOWHERE_PORT = 0;

interface ProbingOptions {
  readonly security: ClientSecurity;
  /** For messages, where the address is that of a relay. */
  readonly name?: string;
  readonly timeoutMs?: number;
}

/**
 * Skips brokers that accept connections and never respond. The kernel still accepts connections for a stalled
 * process, so clients would keep retrying it. `find` rejects for a listener that these settings cannot use.
 */
export function probingDial(dial: Dial, { security, name, timeoutMs = RESPONSE_TIMEOUT_MS }: ProbingOptions): Dial {
  let isFirst = true;
  return {
    known: (address) => dial.known(address),
    async find(address) {
      const found = await dial.find(address);
      const result = await probeListener(found, { security, timeoutMs, isFirst });
      if (result.kind === "unusable") {
        throw new TidemarkError("REFUSED", `${name ?? `${address.host}:${address.port}`}: ${result.cause}`);
      }
      if (result.kind === "responds") isFirst = false;
      return result.kind === "silent" ? { host: found.host, port: NOWHERE_PORT } : found;
    },
  };
}
