import { kafkaErrors } from "#base/error-codes.ts";
import type { Outcome } from "#contract/admin-calls.ts";
import { type QuotaRow, type QuotaType, quotaTypes } from "#contract/quotas.ts";
import { describeClientQuotas, type DescribeClientQuotasRequest } from "#protocol/apis/48-describe-client-quotas.ts";
import { clusterDenial } from "../shared/cluster-authorization.ts";
import { handler } from "../handler.ts";

/*
 * DescribeClientQuotas: 0–1, at any broker.
 *
 * Behaviour: every entity that has a quota and that all parts of the filter mean. A strict filter means no entity that
 * has further types; a filter without parts means all, or, when it is strict, none.
 */

type Part = DescribeClientQuotasRequest["components"][number];

const EXACT = 0;
const DEFAULT = 1;
const ANY = 2;

/** Null, or why the filter means nothing. Source: Kafka's ClientQuotasImage. */
function filterProblem(parts: readonly Part[]): Outcome | null {
  const invalid = (errorMessage: string): Outcome => ({ errorCode: kafkaErrors.INVALID_REQUEST, errorMessage });
  const types = parts.map(({ entityType }) => entityType);
  for (const { entityType, matchType, match } of parts) {
    if (entityType === "") return invalid("A filter component has an empty entity type.");
    if (!(quotaTypes as readonly string[]).includes(entityType)) {
      const errorMessage = `Entity type ${entityType} is not supported; use ${quotaTypes.join(", ")}.`;
      return { errorCode: kafkaErrors.UNSUPPORTED_VERSION, errorMessage };
    }
    if (matchType < EXACT || matchType > ANY) return invalid(`Unknown match type ${matchType}.`);
    if (matchType === EXACT && match === null) return invalid(`An exact match on ${entityType} requires a name.`);
    if (matchType !== EXACT && match !== null)
      return invalid(`The name for ${entityType} must be null unless the match is exact.`);
  }
  if (new Set(types).size < types.length) return invalid("The filter has a duplicate entity type.");
  return types.includes("ip") && types.length > 1
    ? invalid("An ip filter cannot be combined with other entity types.")
    : null;
}

function isMeant({ entity }: QuotaRow, { components, strict }: DescribeClientQuotasRequest): boolean {
  if (strict && Object.keys(entity).length !== components.length) return false;
  return components.every(({ entityType, matchType, match }) => {
    const name = entity[entityType as QuotaType];
    return name !== undefined && (matchType === ANY || name === (matchType === DEFAULT ? null : match));
  });
}

export const describeClientQuotasHandler = handler(
  describeClientQuotas,
  { served: { min: 0, max: 1 } },
  (request, call, { image }) => {
    const problem = clusterDenial(call, "DESCRIBE_CONFIGS") ?? filterProblem(request.components);
    if (problem !== null) {
      const { errorCode, errorMessage } = problem;
      return call.answer({ throttleTimeMs: 0, errorCode, errorMessage, entries: null });
    }
    const entries = [...image.quotas.values()]
      .filter((row) => isMeant(row, request))
      .map(({ entity, values }) => ({
        entity: Object.entries(entity).map(([entityType, entityName]) => ({ entityType, entityName })),
        values: Object.entries(values).map(([key, value]) => ({ key, value })),
      }));
    call.answer({ throttleTimeMs: 0, errorCode: 0, errorMessage: null, entries });
  },
);
