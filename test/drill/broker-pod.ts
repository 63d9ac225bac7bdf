import type { Logger } from "#base/logging.ts";
import { Metrics } from "#base/metrics.ts";
import type { Address, ByteStream, Network } from "#ports/network.ts";
import { Broker } from "../../broker/broker.ts";
import { addPageMetrics } from "../../broker/http/pages.ts";
import type { PodOptions } from "../../broker/process/pod-options.ts";
import { Device, SimulatedDisk } from "../simulation/world/disk.ts";
import type { SimulatedNetwork } from "../simulation/world/network.ts";
import type { SimulatedProcess } from "../simulation/world/process.ts";
import type { SeededRandom } from "../harness/random.ts";
import { Volume } from "../simulation/world/volume.ts";
import type { Sample } from "./prometheus.ts";

const DISK_BYTES = 10 * 2 ** 30;

/** The volume of a PersistentVolumeClaim. */
export class ClaimedVolume {
  readonly volume = new Volume();
  readonly device: Device;
  readonly #space = { sizeBytes: DISK_BYTES, freeBytes: DISK_BYTES };

  constructor(random: SeededRandom) {
    this.device = new Device(random);
    this.device.space = this.#space;
  }

  /** Sets what the file system reports. Writes do not change it. */
  setFreeBytes(freeBytes: number): void {
    this.#space.freeBytes = freeBytes;
  }
}

interface BrokerPodPorts {
  readonly process: SimulatedProcess;
  readonly network: SimulatedNetwork;
  readonly claimed: ClaimedVolume;
  readonly random: SeededRandom;
  readonly logger: Logger;
}

/** The container of a broker pod: a real broker on simulated ports, with the options that the operator wrote. */
export class BrokerPod {
  readonly podUid: string;
  readonly process: SimulatedProcess;
  readonly broker: Broker;
  readonly kafka: Address;
  readonly #claimed: ClaimedVolume;
  #isStopping = false;

  constructor({ process, network, claimed, random, logger }: BrokerPodPorts, options: PodOptions, podUid: string) {
    const { brokerId, clusterId, controller, http, config, listeners } = options;
    const endpoints = listeners.map((one) => ({ listener: one.name, host: one.advertisedHost, port: one.port }));
    const { listener, ...kafka } = endpoints[0]!;
    const disk = new SimulatedDisk(network.scheduler, process, claimed);
    const host = { bootId: process.machine.bootId, device: process.name, mountId: process.name };
    const broker = new Broker(
      { clock: process.clock, random, disk, network: withPathPrefixes(network.portOf(process)), logger },
      { brokerId, clusterId, controller, endpoints, http, rack: null, host, config },
      { onFailure: (error) => process.onThrow(error), onRegistrationRejected: (error) => process.onThrow(error) },
    );
    this.podUid = podUid;
    this.process = process;
    this.broker = broker;
    this.kafka = kafka;
    this.#claimed = claimed;
    process.onEnd = () => {
      network.processEnded(process);
      disk.settleAtEnd();
    };
    network.alias(kafka.host, process.host);
    network.listen(http, { kind: "http", process, server: broker.exchangeServer });
    const accept = (stream: ByteStream): void => broker.acceptClient(stream, listener);
    network.listen(kafka, { kind: "kafka", process, accept });
    process.clock.soon(() => void broker.start().catch((error: unknown) => process.onThrow(error)));
  }

  get isStopping(): boolean {
    return this.#isStopping;
  }

  /** The readiness probe. */
  get isReady(): boolean {
    return this.broker.isServing && this.broker.isCaughtUp;
  }

  /** SIGTERM. */
  stop(): void {
    if (this.#isStopping) return;
    this.#isStopping = true;
    const { process } = this;
    this.broker.stop().then(
      () => process.clock.soon(() => process.end()),
      (error: unknown) => process.onThrow(error),
    );
  }

  scrape(): Sample[] {
    const page = new Metrics();
    addPageMetrics(page, () => this.broker);
    const { sizeBytes, freeBytes } = this.#claimed.device.space!;
    return [
      ...[...this.broker.metrics.read(), ...page.read()].flatMap((family) => [...family.samples]),
      // A real process reads these two from its file system.
      { name: "tidemark_disk_bytes", labels: {}, value: sizeBytes },
      { name: "tidemark_disk_free_bytes", labels: {}, value: freeBytes },
    ];
  }
}

/** The operator serves each Cluster below a path, which the simulated network ignores. */
const withPathPrefixes = (network: Network): Network => ({
  ...network,
  exchange: (address, path, options) => network.exchange(address, `${address.path ?? ""}${path}`, options),
  post: (address, path, body, options) => network.post(address, `${address.path ?? ""}${path}`, body, options),
});
