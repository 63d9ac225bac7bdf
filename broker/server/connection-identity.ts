import type { BrokerContext } from "../context/context.ts";
import { NO_LISTENER } from "../handlers/handler.ts";
import { Meter } from "../quotas/meter.ts";
import { RequestQuotaCharge } from "../quotas/request-quota-charge.ts";
import { Client } from "../security/access-control.ts";
import { plainAddress } from "../security/host.ts";
import type { SaslSession } from "../security/sasl-session.ts";
import type { RequestHeader } from "#protocol/frame.ts";
import type { ConnectionClient } from "./connection-shared.ts";

const USER_PREFIX = "User:";

/**
 * Identifies the client of a connection, and selects the ACLs and quotas that apply to it. Every request reads these
 * members, so `Connection` inherits them instead of delegating to another object.
 */
export class ConnectionIdentity {
  readonly listener: string;
  readonly host: string;
  readonly remoteHost: string;
  /** Null if the listener does not require SASL authentication. */
  readonly session: SaslSession | null;
  /** The principal without SASL authentication. */
  readonly #certified: string;
  readonly #broker: BrokerContext;
  #client: Client | null = null;
  /** The client's quota usage. Null until the first request that arrives while quotas or tenants exist. */
  #meter: Meter | null = null;

  constructor(client: ConnectionClient, remote: string, broker: BrokerContext) {
    this.listener = client.listener;
    this.session = client.session;
    this.#certified = client.principal;
    // Java writes an address without a host name as "/10.0.0.1". Kafka's tools show it like that.
    this.host = hostOf(remote);
    this.remoteHost = `/${this.host}`;
    this.#broker = broker;
  }

  /** The principal of the requests that start now. */
  get principal(): string {
    return this.session?.principal ?? this.#certified;
  }

  get client(): Client | null {
    const { access } = this.#broker;
    if (access === null || this.listener === NO_LISTENER) return null;
    const { principal } = this;
    const groups = this.session?.groups;
    const isCurrent = this.#client?.principal === principal && this.#client.groups === groups;
    if (!isCurrent) this.#client = new Client(access, { principal, groups, host: this.host });
    return this.#client;
  }

  quotaChargeOf({ clientId }: RequestHeader): RequestQuotaCharge | null {
    const { quotas } = this.#broker;
    if (quotas.isOff || this.listener === NO_LISTENER) return null;
    const principal = this.session === null ? this.#certified : this.session.principal;
    if (principal === null) return null;
    const client = { user: principal.slice(USER_PREFIX.length), clientId: clientId ?? "" };
    if (this.#meter?.client.user !== client.user || this.#meter.client.clientId !== client.clientId) {
      this.#meter = new Meter(quotas, client);
    }
    return this.#meter.isFree ? null : new RequestQuotaCharge(this.#meter);
  }
}

/** The address in "10.0.0.1:51324". */
export const hostOf = (remote: string): string => plainAddress(remote.replace(/:\d+$/, ""));
