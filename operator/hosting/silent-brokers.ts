import type { SilentAddress } from "../../controller/sessions/failure-detector.ts";
import { PortMonitor, type ProbePorts } from "../adapters/kubernetes/port-monitor.ts";

const PROBE_TIMEOUT_MS = 1000;
/** A broker that accepted a connection is probed less often, because an operator may have thousands. */
const LISTENING_INTERVAL_MS = 5000;
/** After this long without a probe, the broker may be back. */
const EVIDENCE_MS_MAX = 3000;

/**
 * Finds the brokers that were lost together with the active operator, while the standby cannot take over yet. Their
 * next controller then need not wait a whole session timeout for them.
 */
export class SilentBrokers {
  readonly #ports: ProbePorts;
  #monitors = new Map<string, PortMonitor>();

  constructor(ports: ProbePorts) {
    this.#ports = ports;
  }

  /** One round of probes. @param addresses  `host:port` of all brokers. */
  probe(addresses: readonly string[]): void {
    const monitorOf = (address: string): PortMonitor => {
      const known = this.#monitors.get(address);
      // A silence from before a gap between probes says nothing about the gap.
      const isOutdated = known === undefined || (known.silence !== null && known.ageMs > EVIDENCE_MS_MAX);
      return isOutdated ? new PortMonitor(this.#ports, address) : known;
    };
    this.#monitors = new Map(addresses.map((address) => [address, monitorOf(address)]));
    for (const monitor of this.#monitors.values()) {
      if (monitor.silence !== null || monitor.ageMs >= LISTENING_INTERVAL_MS) void monitor.probe(PROBE_TIMEOUT_MS);
    }
  }

  /** The addresses whose recent probes all failed. */
  list(): SilentAddress[] {
    return [...this.#monitors.values()].flatMap(({ address, silence, ageMs }) =>
      silence === null || ageMs > EVIDENCE_MS_MAX ? [] : [{ address, silentMs: silence.untilMs - silence.fromMs }],
    );
  }
}
