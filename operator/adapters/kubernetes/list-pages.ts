import type { KubernetesObject } from "../../ports/kubernetes.ts";
import type { ApiAnswer } from "./api-client.ts";
import { selectorQuery } from "./paths.ts";

/** A page of pods has a megabyte or two, and takes the event loop some ten milliseconds. */
const PAGE_SIZE = 200;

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
  get: (path: string) => Promise<ApiAnswer>,
  { path, labels, onItem }: Listing,
): Promise<string | ApiAnswer> {
  const query = new URLSearchParams({ limit: String(PAGE_SIZE), ...selectorQuery(labels) });
  for (;;) {
    const answer = await get(`${path}?${query}`);
    if (answer.status !== 200) return answer;
    const { items, metadata: { resourceVersion = "", continue: next = "" } = {} } = answer.body as ListBody;
    for (const item of items ?? []) onItem(item);
    if (next === "") return resourceVersion;
    query.set("continue", next);
  }
}
