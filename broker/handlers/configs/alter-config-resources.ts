import { kafkaErrors } from "#base/error-codes.ts";
import type { AdminRequest, Outcome } from "#contract/admin-calls.ts";
import { topicNameProblem } from "#contract/topic-name.ts";
import { configDenial, resourceKind, unknownResourceType } from "./config-resources.ts";
import type { BrokerContext } from "../../context/context.ts";
import { askController } from "../../context/controller-calls.ts";
import { CONFIGS_MAX, decideEach, TOO_MANY_CONFIGS, refused } from "../shared/decide-each.ts";
import type { Call } from "../handler.ts";
import { repeated } from "../shared/repeated.ts";

export type Alteration = Extract<AdminRequest, { kind: "alterConfigs" }>["resources"][number];

/** A resource as AlterConfigs and IncrementalAlterConfigs name it. */
interface Named {
  readonly resourceType: number;
  readonly resourceName: string;
}

export interface AlterAnswer extends Outcome {
  readonly resourceType: number;
  readonly resourceName: string;
}

/** Requests that alter configuration have no time-out of their own. The controller's is longer. */
const TIMEOUT_MS = 30_000;

/** Has the controller alter the configuration of resources. Each has one result: all its changes are made, or none. */
export async function alterConfigResources<Asked extends Named>(
  { broker, call }: { broker: BrokerContext; call: Call<unknown> },
  request: { readonly resources: readonly Asked[]; readonly validateOnly: boolean },
  changesOf: (asked: Asked) => Pick<Alteration, "changes" | "replaces"> | string,
): Promise<AlterAnswer[]> {
  const { validateOnly } = request;
  const outcomes = await decideEach(request.resources, {
    keyOf: (asked) => keyOf(asked),
    namedTwice: "the resource appears more than once in the request",
    proposalOf: (asked) => configDenial(call, "ALTER_CONFIGS", asked) ?? alterationOf(asked, changesOf),
    decide: async (alterations) => {
      const resources = alterations.map((one) => (one.kind === "group" ? withAuthor(one, { broker, call }) : one));
      const topics = resources.flatMap(({ kind, name }) => (kind === "topic" ? name : []));
      const requester = broker.access?.requesterOf(call.client, { operation: "ALTER_CONFIGS", topics });
      const response = await askController(
        broker,
        { kind: "alterConfigs", resources, validateOnly, requester },
        TIMEOUT_MS,
      );
      return response.kind === "failed" ? response : response.resources;
    },
  });
  const named = new Map(request.resources.map((one) => [keyOf(one), one]));
  return Array.from(named, ([key, { resourceType, resourceName }]) => {
    const { errorCode, errorMessage } = outcomes.get(key)!;
    return { errorCode, errorMessage, resourceType, resourceName };
  });
}

function withAuthor(
  alteration: Alteration,
  { broker, call }: { broker: BrokerContext; call: Call<unknown> },
): Alteration {
  const { client = null } = call;
  if (client === null || broker.access === null) return alteration;
  // A token can have 1,000 groups, which would bloat the metadata.
  const groups = broker.access.effectiveGroups(client.groups ?? []);
  const author = { principal: client.principal, ...(groups.length > 0 && { groups }), host: client.host };
  return { ...alteration, author };
}

/** The changes that the controller is asked for, or why this broker refuses. */
function alterationOf<Asked extends Named>(
  asked: Asked,
  changesOf: (asked: Asked) => Pick<Alteration, "changes" | "replaces"> | string,
): Alteration | Outcome {
  const { resourceType: type, resourceName: name } = asked;
  const kind = resourceKind(type);
  if (kind === undefined) return invalid(unknownResourceType(type));
  if (kind === "topic" && name === "")
    return invalid("the topic name must not be empty: topics have no default resource");
  if (kind === "group" && name === "")
    return invalid("the group id must not be empty: groups have no default resource");
  const badName = kind === "topic" ? topicNameProblem(name) : null;
  if (badName !== null) return { errorCode: kafkaErrors.INVALID_TOPIC_EXCEPTION, errorMessage: badName };
  const changes = changesOf(asked);
  if (typeof changes === "string") return invalid(changes);
  if (changes.changes.length > CONFIGS_MAX) return TOO_MANY_CONFIGS;
  const [twice] = repeated(changes.changes.map(({ key }) => key));
  return twice === undefined ? { kind, name, ...changes } : invalid(`config ${twice} appears more than once`);
}

const invalid = (errorMessage: string): Outcome => refused(kafkaErrors.INVALID_REQUEST, errorMessage);

const keyOf = ({ resourceType, resourceName }: Named): string => `${resourceType} ${resourceName}`;
