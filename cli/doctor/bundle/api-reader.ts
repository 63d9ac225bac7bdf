import type { KubeConfig } from "@kubernetes/client-node";
import { TidemarkError } from "#base/errors.ts";
import { ApiClient } from "../../../operator/adapters/kubernetes/api-client.ts";
import { type ApiAnswer, type ApiRequest, noAnswer } from "../../../operator/adapters/kubernetes/api-request.ts";
import { listPages } from "../../../operator/adapters/kubernetes/list-pages.ts";
import { collectionPath } from "../../../operator/adapters/kubernetes/paths.ts";
import type { Kind, KubernetesObject } from "../../../operator/ports/kubernetes.ts";
import { REQUEST_TIMEOUT_MS, RESPONSE_BYTES_MAX } from "./bundle-contents.ts";

export interface ListQuery {
  readonly kind: Kind;
  /** Null lists all namespaces. */
  readonly namespace: string | null;
  readonly selectors?: { readonly labelSelector: string } | { readonly fieldSelector: string };
}

/** The error is retriable if the response was late, too large or cut off. */
const errorOf = ({ status, message }: ApiAnswer): TidemarkError =>
  new TidemarkError(status === 0 ? "PEER_UNREACHABLE" : "REFUSED", message);

/** A bundle's requests to the API server, each limited in time and size. */
export class ApiReader {
  readonly #client: ApiClient;

  constructor(config: KubeConfig) {
    // BundleContents limits the requests. A second limit would let hanging requests use up the timeout of the others.
    this.#client = new ApiClient(config, { connectionsMax: Number.POSITIVE_INFINITY });
  }

  /** @throws TidemarkError */
  async get<T>(path: string, { isText = false } = {}): Promise<T> {
    const answer = await this.#request({ path, isText });
    if (answer.status !== 200) throw errorOf(answer);
    return answer.body as T;
  }

  /** Reads page by page until `signal` aborts. @throws TidemarkError, possibly after some items. */
  async list(
    { kind, namespace, selectors }: ListQuery,
    { onItem, signal }: { onItem: (item: KubernetesObject) => void; signal: AbortSignal },
  ): Promise<void> {
    const query = selectors === undefined ? "" : `&${new URLSearchParams(selectors).toString()}`;
    const end = await listPages(
      async (page) => (signal.aborted ? noAnswer("aborted") : this.#request({ ...page, path: page.path + query })),
      { path: collectionPath(kind, namespace), labels: undefined, onItem: (item) => onItem({ ...item, kind }) },
    );
    if (typeof end !== "string") throw errorOf(end);
  }

  close(): void {
    this.#client.close();
  }

  #request(request: Pick<ApiRequest, "path" | "bytesMax" | "isText">): Promise<ApiAnswer> {
    const limits = { timeoutMs: REQUEST_TIMEOUT_MS, bytesMax: RESPONSE_BYTES_MAX };
    return this.#client.request({ method: "GET", ...limits, ...request });
  }
}
