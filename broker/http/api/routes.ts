import { type ApiCall, ok, type Reply } from "./api-call.ts";
import type { ApiContext } from "./api-context.ts";
import { recordsOff } from "./api-error.ts";
import { listBrokers, listPartitions, listTopics, showOffsets, showPartition, showTopic } from "./metadata-pages.ts";
import { type OpenApiPart, openApiOf } from "./openapi.ts";
import { produceLines } from "./produce/lines.ts";
import { produceToPartition, produceToTopic } from "./produce/pages.ts";
import { commitOffsets } from "./read/commit-request.ts";
import { streamEvents, streamRecords } from "./read/pages.ts";

export interface Route {
  readonly method: "GET" | "POST" | "PUT" | "DELETE";
  /** A segment in braces matches any text without a slash. */
  readonly path: string;
  /** The route streams: it chooses its response's content type, and validates its query parameters. */
  readonly isStream?: true;
  /** The route reveals nothing about the cluster, so it requires no authentication. */
  readonly isForAll?: true;
  /** The route produces or reads records, or commits a reader's offsets. */
  readonly hasRecords?: true;
  /**
   * The route follows Confluent's Schema Registry: it has that API's media types, ignores unknown query parameters,
   * and also matches HEAD requests, with a trailing slash and after `/contexts/{context}`.
   */
  readonly isRegistry?: true;
  page(api: ApiContext, call: ApiCall): Reply | Promise<Reply>;
}

/** Routes whose code is loaded only if they are enabled. */
export interface ApiExtension {
  readonly routes: readonly Route[];
  readonly openApi: OpenApiPart;
}

const routes: readonly Route[] = [
  { method: "GET", path: "/", isForAll: true, page: () => ok({}) },
  { method: "GET", path: "/topics", page: listTopics },
  { method: "GET", path: "/topics/{topic}", page: showTopic },
  { method: "POST", path: "/topics/{topic}", hasRecords: true, page: produceToTopic },
  { method: "GET", path: "/topics/{topic}/partitions", page: listPartitions },
  { method: "GET", path: "/topics/{topic}/partitions/{partition}", page: showPartition },
  { method: "POST", path: "/topics/{topic}/partitions/{partition}", hasRecords: true, page: produceToPartition },
  { method: "GET", path: "/topics/{topic}/partitions/{partition}/offsets", page: showOffsets },
  { method: "GET", path: "/topics/{topic}/events", isStream: true, hasRecords: true, page: streamEvents },
  { method: "GET", path: "/topics/{topic}/records", isStream: true, hasRecords: true, page: streamRecords },
  { method: "POST", path: "/topics/{topic}/records", isStream: true, hasRecords: true, page: produceLines },
  { method: "POST", path: "/topics/{topic}/groups/{group}/offsets", hasRecords: true, page: commitOffsets },
  { method: "GET", path: "/brokers", page: listBrokers },
];

/** Every route of a broker's API. `/openapi.json` describes those that are enabled. */
export function routesOf(options: { hasRecords: boolean; registry?: ApiExtension | undefined }): readonly Route[] {
  const { hasRecords, registry } = options;
  const isEnabled = (route: Route): boolean => hasRecords || route.hasRecords !== true;
  const document = (): Reply => ok(openApiOf(all.filter(isEnabled), registry?.openApi));
  const all: readonly Route[] = [
    ...routes,
    { method: "GET", path: "/openapi.json", isForAll: true, page: document },
    ...(registry?.routes ?? []),
  ];
  return all.map((route) => (isEnabled(route) ? route : { ...route, page: recordsOff }));
}
