import { kafkaErrors } from "#base/error-codes.ts";
import { type ApiVersionsRequest, type ApiVersionsResponse, apiVersions } from "#protocol/apis/18-api-versions.ts";
import type { BrokerContext } from "../../context/context.ts";
import { type Call, type Handler, handler, type Versions } from "../handler.ts";

/*
 * ApiVersions: 0–5. A request in another version gets UNSUPPORTED_VERSION in version 0, with the versions of
 * ApiVersions itself. The client then asks again in one of them (KIP-511).
 *
 * Behaviour: the name and version of the client software must be valid, as for Kafka. From v5 on a client says which
 * cluster and broker it expects, and gets REBOOTSTRAP_REQUIRED from another one (KIP-1242): Kubernetes gives the
 * addresses of deleted pods to new ones.
 *
 * The response has the features `transaction.version`, `share.version` and, if the cluster's settings allow groups of
 * KIP-848, `group.version`. Versions below 4 leave out which levels of features are supported, because old clients fail
 * on a feature whose least level is 0.
 *
 * Left out: other finalized features.
 */

const VERSIONS: Versions = { min: 0, max: 5 };
const NAMES_SINCE = 3;
const ZERO_FEATURES_SINCE = 4;
const NO_NODE = -1;
const SOFTWARE = /^[a-zA-Z0-9](?:[a-zA-Z0-9\-.]*[a-zA-Z0-9])?$/;
const LIBRDKAFKA = /rdkafka|^confluent-kafka/;

function errorOf(request: ApiVersionsRequest, version: number, broker: BrokerContext): number {
  const { clientSoftwareName, clientSoftwareVersion, clusterId, nodeId } = request;
  if (version >= NAMES_SINCE && !(SOFTWARE.test(clientSoftwareName) && SOFTWARE.test(clientSoftwareVersion))) {
    return kafkaErrors.INVALID_REQUEST;
  }
  const isOtherCluster = clusterId !== null && clusterId !== broker.clusterId;
  const isOtherBroker = nodeId !== NO_NODE && nodeId !== broker.brokerId;
  return isOtherCluster || isOtherBroker ? kafkaErrors.REBOOTSTRAP_REQUIRED : 0;
}

/** What Kafka calls a feature, and this broker's level of it. */
const FEATURES = [
  { name: "transaction.version", level: 2 },
  { name: "group.version", level: 1 },
  { name: "share.version", level: 2 },
];

function featuresFor(version: number, broker: BrokerContext) {
  const served = FEATURES.filter(({ name }) => name !== "group.version" || broker.servesConsumerGroups);
  return {
    // −1 would mean that the features are unknown. Clients take features only with a greater epoch than they have seen.
    finalizedFeaturesEpoch: broker.servesConsumerGroups ? 4 : 3,
    finalizedFeatures: served.map(({ name, level }) => ({ name, maxVersionLevel: level, minVersionLevel: level })),
    supportedFeatures:
      version < ZERO_FEATURES_SINCE
        ? []
        : served.map(({ name, level }) => ({ name, minVersion: 0, maxVersion: level })),
  };
}

/** @param others  every other handler: the answer lists their versions. */
export function apiVersionsHandler(others: readonly Handler[]): Handler {
  const apiKeys = [
    ...others.map(({ api, advertised }) => range(api.key, advertised)),
    range(apiVersions.key, VERSIONS),
  ];
  apiKeys.sort((a, b) => a.apiKey - b.apiKey);
  const conditional = others.filter(({ isListed }) => isListed !== undefined);
  const listedBy = (broker: BrokerContext): typeof apiKeys => {
    const omitted = conditional.filter(({ isListed }) => !isListed!(broker)).map(({ api }) => api.key);
    return apiKeys.filter(({ apiKey }) => !omitted.includes(apiKey));
  };
  return handler(apiVersions, { served: VERSIONS }, (request, call: Call<ApiVersionsResponse>, broker) => {
    const { apiVersion } = call.header;
    const errorCode = errorOf(request, apiVersion, broker);
    if (call.connection !== undefined) {
      call.connection.isLibrdkafka = LIBRDKAFKA.test(`${request.clientSoftwareName} ${request.clientSoftwareVersion}`);
    }
    const features = featuresFor(apiVersion, broker);
    call.answer({ errorCode, apiKeys: errorCode === 0 ? listedBy(broker) : [], throttleTimeMs: 0, ...features });
  });
}

const range = (apiKey: number, { min, max }: Versions): { apiKey: number; minVersion: number; maxVersion: number } => ({
  apiKey,
  minVersion: min,
  maxVersion: max,
});

/** The answer, in version 0, to a request in a version that is not served. */
export const apiVersionsRefusal: ApiVersionsResponse = {
  errorCode: kafkaErrors.UNSUPPORTED_VERSION,
  apiKeys: [range(apiVersions.key, VERSIONS)],
};
