import type { KubernetesObject } from "../../ports/kubernetes.ts";
import type { ApiAnswer, ApiRequest } from "./api-request.ts";
import { selectorQuery } from "./paths.ts";

/** A page of pods has a megabyte or two, and takes the event loop some ten milliseconds. */
const PAGE_SIZE = 200;
/** Tenants can make objects of a megabyte each: a page of those would not fit the operator's memory. */
const PAGE_BYTES_MAX = 8 * 1024 * 1024;

interface ListBody {
  readonly items?: readonly KubernetesObject[];
  readonly metadata?: { readonly resourceVersion?: string; readonly continue?: string };
}

export interface Listing {
  /** Of the collection. */
  readonly path: string;
  readonly labels: Readonly<Record<string, string>> | undefined;
  readonly onItem: (item: KubernetesObject) => void;
}

/** Reads a list page by page. @returns its resource version, or the answer that was no page. */
export async function listPages(
  get: (page: Pick<ApiRequest, "path" | "bytesMax">) => Promise<ApiAnswer>,
  { path, labels, onItem }: Listing,
): Promise<string | ApiAnswer> {
  let limit = PAGE_SIZE;
  const query = new URLSearchParams({ limit: String(limit), ...selectorQuery(labels) });
  for (;;) {
    const answer = await get({ path: `${path}?${query}`, ...(limit === 1 ? {} : { bytesMax: PAGE_BYTES_MAX }) });
    if (answer.isTooLarge === true && limit > 1) {
      limit = Math.ceil(limit / 4);
      query.set("limit", String(limit));
      continue;
    }
    if (answer.status !== 200) return answer;
    const { items, metadata: { resourceVersion = "", continue: next = "" } = {} } = answer.body as ListBody;
    for (const item of items ?? []) onItem(item);
    if (next === "") return resourceVersion;
    query.set("continue", next);
    if ((answer.sizeBytes ?? 0) < PAGE_BYTES_MAX / 8) limit = Math.min(PAGE_SIZE, limit * 4);
    query.set("limit", String(limit));
  }
}
