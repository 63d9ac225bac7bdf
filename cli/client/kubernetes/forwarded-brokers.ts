import type { KubeConfig } from "@kubernetes/client-node/dist/config.js";
import { TidemarkError } from "#base/errors.ts";
import { probingDial } from "../../../client/network/probing-dial.ts";
import { reasonOf, throwIfPermanent } from "../../../client/errors.ts";
import type { ClientSecurity } from "../../../client/security.ts";
import { type Address, type Dial, directDial } from "../../../client/network/dial.ts";
import { KafkaClient } from "../../../client/kafka-client.ts";
import { PodRelay } from "./pod-relay.ts";

interface ForwardOptions {
  readonly config: KubeConfig;
  readonly namespace: string;
  /** Port of the listener in every pod. */
  readonly port: number;
  readonly security: ClientSecurity;
  /** Name of a broker's pod. */
  readonly podOf: (broker: number) => string;
  /** Brokers that may be there: one that answers names the others. */
  readonly brokers: readonly number[];
  /** For messages. */
  readonly name: string;
}

const LOCAL_HOST = "127.0.0.1";
const RESPONSE_TIMEOUT_MS = 5000;
/** Addresses that nobody knows are not looked for more often. */
const DISCOVERY_INTERVAL_MS = 1000;

const keyOf = ({ host, port }: Address): string => `${host}:${port}`;

/** A relay for each broker of a Cluster, found by the addresses that brokers advertise. */
export class ForwardedBrokers implements Dial {
  readonly #options: ForwardOptions;
  readonly #relays = new Map<number, PodRelay>();
  /** By the address that is advertised. */
  readonly #byAddress = new Map<string, PodRelay>();
  #lastResponder: PodRelay | null = null;
  #discovery: Promise<void> | null = null;
  #discoveredAtMs = Number.NEGATIVE_INFINITY;

  private constructor(options: ForwardOptions) {
    this.#options = options;
  }

  /**
   * @throws TidemarkError PEER_UNREACHABLE when no broker of them can be asked, with the reason of the first; REFUSED
   * at once when one rejects the client.
   */
  static async open(options: ForwardOptions): Promise<ForwardedBrokers> {
    const forwarded = new ForwardedBrokers(options);
    const reasons: string[] = [];
    for (const broker of options.brokers) {
      const reason = await forwarded.#discoverFrom(broker).catch((cause: unknown) => {
        forwarded.close();
        throw cause;
      });
      if (reason === null) return forwarded;
      reasons.push(reason);
    }
    forwarded.close();
    throw new TidemarkError("PEER_UNREACHABLE", `${options.name}: ${reasons[0] ?? "it has no brokers"}`);
  }

  /** host:port of every relay, the one first whose broker answered last. */
  get addresses(): string[] {
    const first = this.#lastResponder === null ? [] : [this.#lastResponder];
    const relays = new Set([...first, ...this.#relays.values()]);
    return [...relays].map(({ port }) => `${LOCAL_HOST}:${port}`);
  }

  known(address: Address): Address {
    const relay = this.#byAddress.get(keyOf(address));
    return relay === undefined ? address : { host: LOCAL_HOST, port: relay.port };
  }

  async find(address: Address): Promise<Address> {
    const isKnown = this.#byAddress.has(keyOf(address)) || this.addresses.includes(keyOf(address));
    const isDue = performance.now() - this.#discoveredAtMs >= DISCOVERY_INTERVAL_MS;
    if (!isKnown && (isDue || this.#discovery !== null)) await (this.#discovery ??= this.#discover());
    return this.known(address);
  }

  close(): void {
    for (const relay of this.#relays.values()) relay.close();
  }

  /** Who is there may have changed. That nobody answers shows where the address is used. */
  async #discover(): Promise<void> {
    try {
      for (const broker of [...this.#relays.keys()]) if ((await this.#discoverFrom(broker)) === null) break;
    } finally {
      this.#discoveredAtMs = performance.now();
      this.#discovery = null;
    }
  }

  /** Has one broker name all; null, or why it could not be asked. */
  async #discoverFrom(broker: number): Promise<string | null> {
    const relay = await this.#relayOf(broker);
    relay.fault = null;
    const { security, name } = this.#options;
    const dial = probingDial(directDial, { security, name, timeoutMs: RESPONSE_TIMEOUT_MS });
    const kafka = new KafkaClient(
      { brokers: [`${LOCAL_HOST}:${relay.port}`], dial, security },
      { clientId: "tidemark", connectTimeoutMs: RESPONSE_TIMEOUT_MS, requestTimeoutMs: RESPONSE_TIMEOUT_MS },
    );
    try {
      const { brokers } = await kafka.metadata([]);
      for (const found of brokers) this.#byAddress.set(keyOf(found), await this.#relayOf(found.nodeId));
      this.#lastResponder = relay;
      return null;
    } catch (error) {
      throwIfPermanent(error);
      if (relay.isDenied) throw new TidemarkError("REFUSED", `${name}: ${relay.fault}`);
      return relay.fault ?? `pod ${this.#options.podOf(broker)} does not respond: ${reasonOf(error)}`;
    } finally {
      kafka.close();
    }
  }

  async #relayOf(broker: number): Promise<PodRelay> {
    const { config, namespace, port, podOf } = this.#options;
    const known = this.#relays.get(broker);
    if (known !== undefined) return known;
    const relay = await PodRelay.to(config, { namespace, pod: podOf(broker), port });
    this.#relays.set(broker, relay);
    return relay;
  }
}
