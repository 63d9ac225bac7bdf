export const PRODUCE_KEY = 0;
const FETCH_KEY = 1;
const JOIN_GROUP_KEY = 11;
const SYNC_GROUP_KEY = 14;
export const API_VERSIONS_KEY = 18;
const CREATE_TOPICS_KEY = 19;
const DESCRIBE_CONFIGS_KEY = 32;
export const SASL_AUTHENTICATE_KEY = 36;
const SHARE_FETCH_KEY = 78;

/**
 * Produce, OffsetCommit, FindCoordinator, the requests of group members, of SASL and of transactions, ApiVersions and
 * ShareAcknowledge. Sessions and transactions time out when these wait.
 */
const SMALL_RESPONSE_KEYS: ReadonlySet<number> = new Set([
  0, 8, 10, 11, 12, 13, 14, 17, 18, 22, 24, 25, 26, 27, 28, 36, 68, 76, 79, 32_020,
]);

/** Whether the request may start while unsent responses fill their pool. */
export const hasSmallResponse = (key: number): boolean => SMALL_RESPONSE_KEYS.has(key);

/**
 * Metadata, OffsetFetch, and the requests that list or describe groups, ACLs, configs, log directories, producers,
 * transactions and topics. Their responses grow with the cluster.
 */
const REPEATABLE_KEYS: ReadonlySet<number> = new Set([3, 9, 15, 16, 29, 32, 35, 61, 65, 66, 69, 75, 77, 90]);

/** Whether the broker may drop the response for lack of memory, and handle the request again later. */
export const isRepeatable = (key: number): boolean => REPEATABLE_KEYS.has(key);

/** Whether a request of this API with few entries is always handled quickly, so that it needs no time slice. */
export const isQuick = (key: number): boolean => key === FETCH_KEY || key === SHARE_FETCH_KEY || hasSmallResponse(key);

/** Each result of CreateTopics and DescribeConfigs lists dozens of settings, so their requests count for more. */
export const weightOf = (key: number): number => (key === CREATE_TOPICS_KEY || key === DESCRIBE_CONFIGS_KEY ? 16 : 1);

/** The response waits for a rebalance, which can take minutes. Meanwhile the request's contents are group state. */
export const waitsForRebalance = (key: number): boolean => key === JOIN_GROUP_KEY || key === SYNC_GROUP_KEY;
