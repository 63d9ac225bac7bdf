import type { Metrics } from "#base/metrics.ts";
import {
  changesRegistry,
  type RegistryRequest,
  type RegistryResponse,
  type SchemaBody,
  type SchemaRegistry,
  schemaTypes,
} from "#contract/registry.ts";
import type { BrokerContext } from "../../../context/context.ts";
import { type ApiCall, ok, type Reply } from "../api-call.ts";
import type { ApiContext } from "../api-context.ts";
import { ApiError, isApiError, serviceUnavailable } from "../api-error.ts";
import { OVER_BUDGET } from "../http-memory.ts";
import { registryBodyProblem } from "../media-types.ts";
import { BODY_BYTES_MAX, readBody } from "../produce/request-body.ts";
import type { ApiExtension, Route } from "../routes.ts";
import { bodyFields, invalidSchema } from "./body-fields.ts";
import { type Endpoint, endpoints, hasBody } from "./endpoints.ts";
import { registryOpenApi } from "./registry-openapi.ts";
import { SchemaCache } from "./schema-cache.ts";
import { type Fields, urlFields } from "./url-fields.ts";

/** Charged for each request until the leader responds, which bounds the requests that wait during a failover. */
const WAITING_REQUEST_BYTES = 16 * 1024;

/** Confluent's Schema Registry API. This module is loaded only while the registry is on. */
export function registryApi(
  leader: SchemaRegistry,
  broker: BrokerContext,
  { metrics, version }: { readonly metrics: Metrics; readonly version: string },
): ApiExtension {
  const registry = new SchemaCache(leader, broker, metrics);
  const routes = endpoints.map(
    (endpoint): Route => ({
      method: endpoint.method,
      path: endpoint.path,
      isRegistry: true,
      page: (api, call) => serve({ api, call, endpoint, registry }),
    }),
  );
  const local = (path: string, body: () => unknown): Route => ({
    method: "GET",
    path,
    isRegistry: true,
    page: () => ok(body()),
  });
  const clusters = () => ({ "kafka-cluster": broker.clusterId, "schema-registry-cluster": "schema-registry" });
  routes.push(
    local("/schemas/types", () => schemaTypes),
    local("/v1/metadata/id", () => ({ scope: { path: [], clusters: clusters() }, id: "" })),
    local("/v1/metadata/version", () => ({ version, commitId: "unknown" })),
  );
  return { routes, openApi: registryOpenApi };
}

interface Exchange {
  readonly api: ApiContext;
  readonly call: ApiCall;
  readonly endpoint: Endpoint;
  readonly registry: SchemaRegistry;
}

function serve(exchange: Exchange): Reply | Promise<Reply> {
  const fields = urlFields(exchange.endpoint, exchange.call);
  if (isApiError(fields)) return fields;
  return hasBody(exchange.endpoint) ? serveWithBody(exchange, fields) : forward(exchange, fields);
}

async function serveWithBody(exchange: Exchange, ofUrl: Fields): Promise<Reply> {
  const { api, call, endpoint } = exchange;
  const { "content-type": contentType, "content-encoding": contentEncoding } = call.request.headers;
  const problem = registryBodyProblem({ contentType, contentEncoding });
  if (problem !== null) return problem;
  const body = await readBody(call.request, api);
  if (isApiError(body) && body.status === 413) {
    return invalidSchema(`the body is larger than ${BODY_BYTES_MAX} bytes; split the schema by using references`);
  }
  if (body === null || isApiError(body)) return body;
  try {
    const { slices } = api.broker;
    if (slices.isUsedUp) await slices.wait();
    const steps = bodyFields(endpoint.operation, body.text);
    const ofBody = await slices.run(steps, (ms) => call.meter.add("request_percentage", ms));
    return isApiError(ofBody) ? ofBody : await forward(exchange, { ...ofUrl, ...ofBody });
  } finally {
    body.release();
  }
}

async function forward({ api, call, endpoint, registry }: Exchange, fields: Fields): Promise<Reply> {
  const { broker, memory } = api;
  // The types of `endpoint()` tie each route's parameters to its operation.
  const request = fields as unknown as RegistryRequest;
  const holding = memory.hold(call.request.socket);
  if (!holding.take(WAITING_REQUEST_BYTES)) return serviceUnavailable(OVER_BUDGET);
  const { identity } = call.caller;
  const charge = (cpuMs: number): void => call.meter.add("request_percentage", cpuMs);
  const response = await registry.ask(request, identity, charge).finally(() => holding.release());
  if (changesRegistry(request)) {
    const outcome = response.ok ? "done" : `error ${response.code}`;
    broker.audit.change(identity, { api: "SchemaRegistry", what: changeText(request, response), outcome });
  }
  if (!response.ok) {
    const { status, code: errorCode, message } = response;
    return new ApiError({ status, errorCode }, message, status === 503 ? { "retry-after": "1" } : {});
  }
  const startMs = broker.clock.monotonic();
  const reply = endpoint.isText ? { status: 200, json: (response.body as SchemaBody).schema } : ok(response.body);
  call.meter.add("request_percentage", broker.slices.spendSince(startMs));
  return reply;
}

/** Describes a change for the audit log, without the schema's text. */
function changeText(request: RegistryRequest, response: RegistryResponse): string {
  const target = "subject" in request ? `subject ${request.subject}` : "the registry";
  const deleted = "permanent" in request && request.permanent === true ? "permanently deleted" : "soft-deleted";
  const hasNormalize = "normalize" in request && request.normalize !== undefined;
  const normalize = hasNormalize ? `, and normalize to ${request.normalize}` : "";
  switch (request.operation) {
    case "register":
      return `schema${response.ok ? ` ${(response.body as { id: number }).id}` : ""} registered in ${target}`;
    case "deleteSubject":
      return `${target} ${deleted}`;
    case "deleteVersion":
      return `version ${request.version} of ${target} ${deleted}`;
    case "setConfig":
      return `compatibility level of ${target} set to ${request.level}${normalize}`;
    case "setNormalize":
      return `normalize of ${target} set to ${request.normalize}`;
    case "deleteContext":
      return `context ${request.subject} deleted`;
    case "acceptLoss":
      return "loss of schemas accepted";
    case "setMode":
      return `mode of ${target} set to ${request.mode}`;
    default:
      return `${request.operation === "deleteMode" ? "mode" : "compatibility level"} of ${target} reset`;
  }
}
