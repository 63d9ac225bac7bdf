import { type ApiCall, ok, type Reply } from "./api-call.ts";
import type { ApiContext } from "./api-context.ts";
import { listBrokers, listPartitions, listTopics, showOffsets, showPartition, showTopic } from "./metadata-pages.ts";
import { openApiPage } from "./openapi.ts";
import { produceLines } from "./produce/lines.ts";
import { produceToPartition, produceToTopic } from "./produce/pages.ts";
import { streamEvents, streamRecords } from "./read/pages.ts";

export interface Route {
  readonly method: "GET" | "POST";
  /** A segment in braces matches any text without a slash. */
  readonly path: string;
  /** The route streams: it chooses its response's content type, and validates its query parameters. */
  readonly isStream?: true;
  /** The route reveals nothing about the cluster, so it requires no authentication. */
  readonly isForAll?: true;
  page(api: ApiContext, call: ApiCall): Reply | Promise<Reply>;
}

/** Every route of the API. openapi.ts describes them for clients. */
export const routes: readonly Route[] = [
  { method: "GET", path: "/", isForAll: true, page: () => ok({}) },
  { method: "GET", path: "/topics", page: listTopics },
  { method: "GET", path: "/topics/{topic}", page: showTopic },
  { method: "POST", path: "/topics/{topic}", page: produceToTopic },
  { method: "GET", path: "/topics/{topic}/partitions", page: listPartitions },
  { method: "GET", path: "/topics/{topic}/partitions/{partition}", page: showPartition },
  { method: "POST", path: "/topics/{topic}/partitions/{partition}", page: produceToPartition },
  { method: "GET", path: "/topics/{topic}/partitions/{partition}/offsets", page: showOffsets },
  { method: "GET", path: "/topics/{topic}/events", isStream: true, page: streamEvents },
  { method: "GET", path: "/topics/{topic}/records", isStream: true, page: streamRecords },
  { method: "POST", path: "/topics/{topic}/records", isStream: true, page: produceLines },
  { method: "GET", path: "/brokers", page: listBrokers },
  { method: "GET", path: "/openapi.json", isForAll: true, page: openApiPage },
];
