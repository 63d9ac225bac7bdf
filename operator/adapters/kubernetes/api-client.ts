import type { KubeConfig } from "@kubernetes/client-node";
import { type ApiWatch, openWatch, type WatchRequest } from "./api-watch.ts";
import { ConnectionPool } from "./connection-pool.ts";
import { credentialsOf } from "./kube-config.ts";

/** Requests and watches for the current context of a KubeConfig. Clients share no connections. */
export class ApiClient extends ConnectionPool {
  readonly #config: KubeConfig;

  constructor(config: KubeConfig, { connectionsMax }: { connectionsMax?: number } = {}) {
    super(() => credentialsOf(config), connectionsMax);
    this.#config = config;
  }

  /** A watch has its own connection outside the pool, and the caller closes it. */
  watch(request: WatchRequest): ApiWatch {
    return openWatch(this.#config, request);
  }
}
