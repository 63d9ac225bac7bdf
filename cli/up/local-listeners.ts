import { bindHostOf } from "#adapters/bind-host.ts";
import { listenFailure } from "#adapters/free-port.ts";
import { addressText, isLoopback } from "#base/address-text.ts";
import { TidemarkError } from "#base/errors.ts";
import type { Address } from "#ports/network.ts";
import { HTTP_API_PORT } from "../../operator/resources/http-api.ts";
import type { Identity, LocalPorts } from "../local/cluster-file.ts";
import {
  hasListeners,
  isWildcard,
  type Listener,
  LOCAL_HOST,
  listenerOfBroker,
  planListeners,
  setsPorts,
} from "./listener-plan.ts";
import type { LocalOptions } from "./local-options.ts";
import { brokerAddresses, heldPorts, KAFKA_PORT_DEFAULT, planPorts } from "./port-plan.ts";

type ListenerOptions = Pick<
  LocalOptions,
  "folder" | "resources" | "port" | "httpPort" | "hasSchemaRegistry" | "listeners" | "consolePort" | "isContainer"
>;

/** In lower case, so that no configured listener has this name. */
const LOOPBACK_LISTENER = "loopback";

/** The addresses of a local cluster: a loopback listener on every broker, and the configured listeners beside it. */
export class LocalListeners {
  readonly #options: ListenerOptions;
  readonly #say: (line: string) => void;
  #configured: readonly Listener[] = [];

  constructor(options: ListenerOptions, say: (line: string) => void) {
    this.#options = options;
    this.#say = say;
  }

  /** As on broker 0. */
  get configured(): readonly Listener[] {
    return this.#configured;
  }

  /**
   * @param adoptable  the processes that already run, and cannot change their addresses.
   * @returns fields for the identity file.
   * @throws TidemarkError BAD_INPUT, PORT_IN_USE, FOLDER_IN_USE
   */
  async plan(
    identity: Identity | null,
    { brokers, adoptable }: { brokers: number; adoptable: ReadonlySet<number> },
  ): Promise<Pick<Identity, "ports" | "filePort" | "listeners">> {
    const { resources, listeners: flags, httpPort, consolePort, folder } = this.#options;
    const spec = resources?.cluster?.spec;
    const before = identity?.ports ?? null;
    const filePort = spec === undefined ? identity?.filePort : (spec.listeners?.[0]?.port ?? KAFKA_PORT_DEFAULT);
    const port = this.#defaultPort(identity, filePort);
    this.#configured = planListeners(flags, { port, brokers });
    const listeners = hasListeners(flags) ? { defaultPort: port, configured: this.#configured } : undefined;
    const isMoving = listeners === undefined && port !== 0 && port !== before?.kafka[0];
    const isChanged = JSON.stringify(listeners?.configured) !== JSON.stringify(identity?.listeners?.configured);
    if (before !== null && adoptable.size > 0 && (isMoving || isChanged)) {
      const what = isChanged || this.#options.port === null ? "its listeners" : "--port";
      const says = `is already running on ${loopbackBootstrap(before)}; stop its processes before you change ${what}`;
      throw new TidemarkError("FOLDER_IN_USE", `the cluster in ${folder} ${says}`);
    }
    const hasHttp = spec?.http !== undefined || this.#options.hasSchemaRegistry;
    const ports = await planPorts({
      brokers,
      first: isMoving ? port : this.#options.port,
      api: httpPort ?? (hasHttp ? (spec?.http?.port ?? HTTP_API_PORT) : null),
      before,
      held: heldPorts(before, adoptable),
      listenerPorts: await this.#bindablePorts(brokers, adoptable),
      consolePort,
    });
    return { ports, ...(filePort === undefined ? {} : { filePort }), ...(listeners && { listeners }) };
  }

  /** `--port`; else the Cluster's port, if it is new or was edited; else the port of the previous start. */
  #defaultPort(identity: Identity | null, filePort: number | undefined): number {
    const { port, resources, listeners: flags, isContainer } = this.#options;
    const written = resources?.cluster?.spec.listeners?.[0]?.port;
    if (port !== null && setsPorts(flags)) {
      throw new TidemarkError("BAD_INPUT", "--port conflicts with the ports of the listeners; remove --port");
    }
    if (port !== null) return port;
    const previous = identity?.listeners?.defaultPort ?? identity?.ports.kafka[0];
    const isEdited = identity?.filePort !== undefined && identity.filePort !== filePort;
    // A container's published ports follow its command, so an earlier container's port must not remain.
    const chosen = !previous || isEdited || isContainer ? (written ?? KAFKA_PORT_DEFAULT) : previous;
    const unused = `warning: spec.listeners[0].port ${written} has no effect`;
    if (written === undefined) return chosen;
    if (setsPorts(flags)) this.#say(`${unused}: the listeners from flags or variables take precedence`);
    else if (written !== chosen) this.#say(`${unused}: the cluster keeps port ${chosen}; add --port ${written} once`);
    return chosen;
  }

  async #bindablePorts(brokers: number, adoptable: ReadonlySet<number>): Promise<number[]> {
    const ports: number[] = [];
    for (let id = 0; id < brokers; id++) {
      for (const { name, bind } of this.#ofBroker(id)) {
        ports.push(bind.port);
        const code = adoptable.has(id) ? null : await listenFailure(bindHostOf(bind.host), bind.port);
        if (code === null) continue;
        const says = `listener ${name} of broker ${id} cannot bind ${addressText(bind)}: ${bindAdvice(code)}`;
        throw new TidemarkError(code === "EADDRINUSE" ? "PORT_IN_USE" : "BAD_INPUT", says);
      }
    }
    return ports;
  }

  #ofBroker(id: number): Listener[] {
    return this.#configured.map((listener) => listenerOfBroker(listener, id));
  }

  /** For clients on this machine, or on the container's host. */
  bootstrap(ports: LocalPorts): string {
    const listener = this.#configured.find(({ advertised }) => isLoopback(advertised.host)) ?? this.#configured[0];
    if (listener === undefined) return loopbackBootstrap(ports);
    return ports.kafka.map((_, id) => addressText(listenerOfBroker(listener, id).advertised)).join(",");
  }

  /** Where clients on this machine reach the HTTP API. */
  get apiHost(): string {
    const { bind } = this.#options.listeners;
    return isWildcard(bind) ? LOCAL_HOST : bind;
  }

  /** The hosts that clients verify in the brokers' certificate. */
  get hosts(): string[] {
    return [this.apiHost, ...this.#configured.map(({ advertised }) => advertised.host)];
  }

  /** Fields for `kafka` in a broker's options. None by default, so that an adopted process sees no change. */
  brokerOptions(id: number): object {
    return this.#configured.length === 0 ? {} : { listener: LOOPBACK_LISTENER, additional: this.#ofBroker(id) };
  }

  /** For the controller's options. */
  brokerAddresses(ports: LocalPorts): { id: number; kafka: Address; http: Address; advertised?: Address[] }[] {
    return brokerAddresses(ports).map((broker) => {
      const advertised = this.#ofBroker(broker.id).map((listener) => listener.advertised);
      return advertised.length === 0 ? broker : { ...broker, advertised };
    });
  }
}

const loopbackBootstrap = ({ kafka }: LocalPorts): string => kafka.map((port) => `${LOCAL_HOST}:${port}`).join(",");

function bindAdvice(code: string): string {
  if (code === "EADDRINUSE") return "the port is in use; stop its process or use another port";
  if (code === "EACCES") return "permission denied; use a port above 1023";
  return `the host is not an address of this machine or container (${code}); bind 0.0.0.0, and advertise the host`;
}
