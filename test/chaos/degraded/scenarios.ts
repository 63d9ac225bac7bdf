import { setTimeout as sleep } from "node:timers/promises";
import { UNSYNCED } from "#contract/sync-default.ts";
import type { Injector } from "./injector.ts";

export interface Scenario {
  inject(injector: Injector): void | Promise<void>;
  /** No broker may be demoted, and no leader or ISR may change. Latency is not checked. */
  readonly isControl?: true;
  /** The broker may be unable to send its clients an error, so they depend on their own timeouts. */
  readonly isSilent?: true;
  /** The other end of a single bad link. Either end may be demoted. */
  readonly otherEnd?: number;
  /** Default: three. */
  readonly brokerCount?: number;
  /** Settings of the brokers. */
  readonly config?: Readonly<Record<string, string>>;
}

/** Longer than any trial. */
const FOREVER_MS = 3_600_000;

const slowDisk = (injector: Injector, delayMs: number): void =>
  injector.delayDisks({ writeMs: delayMs, syncMs: delayMs });

/** The faults of the published comparison with Kafka. */
export const COMPARED: Readonly<Record<string, Scenario>> = {
  "disk-slows-then-hangs": {
    // A small write can block the event loop (ADR 6).
    isSilent: true,
    async inject(injector) {
      slowDisk(injector, 200);
      await sleep(2000);
      slowDisk(injector, FOREVER_MS);
    },
  },
  "disk-2s": { inject: (injector) => slowDisk(injector, 2000) },
  "peers-cut": { inject: (injector) => injector.cut(injector.peers) },
  "controller-cut": { inject: (injector) => injector.drop({ from: [injector.controller], to: injector.victims }) },
  flaps: { isSilent: true, inject: (injector) => injector.pause({ forMs: 7000, everyMs: 20_000 }) },
};

export const SCENARIOS: Readonly<Record<string, Scenario>> = {
  ...COMPARED,
  frozen: { isSilent: true, inject: (injector) => injector.pause({ forMs: FOREVER_MS, everyMs: FOREVER_MS }) },
  "cpu-starved": { inject: (injector) => injector.pause({ forMs: 1800, everyMs: 2000 }) },
  "fsync-hangs": { inject: (injector) => injector.delayDisks({ writeMs: 0, syncMs: FOREVER_MS }) },
  "disk-2s-unsynced": { config: UNSYNCED, inject: (injector) => slowDisk(injector, 2000) },
  "one-link-cut": { otherEnd: 2, inject: (injector) => injector.cut([2]) },
  "large-packets-lost": { inject: (injector) => injector.cut(injector.peers, "meta length > 1400") },
  "packet-loss": {
    isSilent: true,
    inject: (injector) => injector.cut([...injector.peers, injector.controller, "clients"], "numgen random mod 5 == 0"),
  },
  "node-disks-2s": { brokerCount: 6, inject: (injector) => slowDisk(injector, 2000) },
  "node-peers-cut": { brokerCount: 6, inject: (injector) => injector.cut(injector.peers) },
  "no-fault": { isControl: true, brokerCount: 6, inject: () => {} },
  "one-short-pause": { isControl: true, inject: (injector) => injector.pause({ forMs: 1500, everyMs: FOREVER_MS }) },
  "all-disks-slow": {
    isControl: true,
    inject: (injector) =>
      injector.delayDisks({ writeMs: 1000, syncMs: 1000 }, [...injector.victims, ...injector.peers]),
  },
};
