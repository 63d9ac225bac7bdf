import { kafkaErrors } from "#base/error-codes.ts";
import type { Outcome } from "#contract/admin-calls.ts";
import { type QuotaChange, type QuotaEntity, quotaEntityKey, quotaTypes, type QuotaValues } from "#contract/quotas.ts";
import {
  alterClientQuotas,
  type AlterClientQuotasRequest,
  type AlterClientQuotasResponse,
} from "#protocol/apis/49-alter-client-quotas.ts";
import { clusterDenial } from "../shared/cluster-authorization.ts";
import type { BrokerContext } from "../../context/context.ts";
import { adopted, askController } from "../../context/controller-calls.ts";
import { type Decider, decideEach, refused } from "../shared/decide-each.ts";
import { type Call, handler } from "../handler.ts";
import { repeated } from "../shared/repeated.ts";

/*
 * AlterClientQuotas: 0–1, at any broker; the controller decides.
 *
 * Behaviour: one result for each entity, in the order of the request; what is asked for an entity happens as a whole or
 * not at all. Taking away what it does not have is no fault. Answered when this broker heeds the new quotas.
 */

type Entry = AlterClientQuotasRequest["entries"][number];

/** The controller's own limit is longer: a request names no time-out. */
const TIMEOUT_MS = 30_000;

/** What is asked of the controller, or why it need not be asked. */
function changeOf({ entity, ops }: Entry): QuotaChange | Outcome {
  const types = entity.map(({ entityType }) => entityType);
  const unknown = types.find((type) => !(quotaTypes as readonly string[]).includes(type));
  if (unknown !== undefined) return invalid(`Entity type ${unknown} is not supported; use ${quotaTypes.join(", ")}.`);
  if (repeated(types).size > 0) return invalid("The entity has a duplicate entity type.");
  if (repeated(ops.map(({ key }) => key)).size > 0) return invalid("A quota key appears more than once.");
  // JSON has no word for a number that is none.
  const endless = ops.find(({ remove, value }) => !remove && !Number.isFinite(value));
  if (endless !== undefined) return invalid(`${endless.key} must be a number.`);
  return {
    entity: entityOf({ entity }),
    values: Object.fromEntries(ops.map(({ key, value, remove }) => [key, remove ? null : value])),
  };
}

const invalid = (why: string): Outcome => refused(kafkaErrors.INVALID_REQUEST, why);

const entityOf = ({ entity }: Pick<Entry, "entity">): QuotaEntity =>
  Object.fromEntries(entity.map(({ entityType, entityName }) => [entityType, entityName]));

const keyOf = (entry: Entry): string => quotaEntityKey(entityOf(entry));

async function alter(
  { entries, validateOnly }: AlterClientQuotasRequest,
  call: Call<AlterClientQuotasResponse>,
  broker: BrokerContext,
): Promise<void> {
  const denial = clusterDenial(call, "ALTER_CONFIGS");
  const decider: Decider<Entry, QuotaChange, Outcome> = {
    keyOf,
    namedTwice: "The entity appears more than once in the request.",
    proposalOf: (entry) => denial ?? changeOf(entry),
    decide: async (changes) => {
      const response = await askController(broker, { kind: "alterQuotas", changes, validateOnly }, TIMEOUT_MS);
      if (response.kind === "failed") return response;
      const made = changes.filter((_, at) => response.changes[at]?.errorCode === kafkaErrors.NONE);
      if (!validateOnly) await adopted(broker, () => made.every((change) => isAdopted(broker, change)));
      return response.changes;
    },
  };
  const outcomes = await decideEach(entries, decider);
  const answers = entries.map((entry) => {
    const { errorCode, errorMessage } = outcomes.get(keyOf(entry))!;
    return { errorCode, errorMessage, entity: entry.entity };
  });
  call.answer({ throttleTimeMs: 0, entries: answers });
}

function isAdopted({ image }: BrokerContext, { entity, values }: QuotaChange): boolean {
  const current: QuotaValues = image.quotas.get(quotaEntityKey(entity))?.values ?? {};
  return Object.entries(values).every(([key, value]) => (current[key as keyof QuotaValues] ?? null) === value);
}

export const alterClientQuotasHandler = handler(alterClientQuotas, { served: { min: 0, max: 1 } }, alter);
