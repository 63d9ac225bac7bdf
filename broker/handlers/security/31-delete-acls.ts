import { kafkaErrors } from "#base/error-codes.ts";
import { type AclFilter, aclKey } from "#contract/acls.ts";
import { type DeleteAclsRequest, type DeleteAclsResponse, deleteAcls } from "#protocol/apis/31-delete-acls.ts";
import { entryOf, filterOf, resourceOf, UNKNOWN_ENUM_VALUE } from "../../security/acl-wire.ts";
import { clusterDenial } from "../shared/cluster-authorization.ts";
import type { BrokerContext } from "../../context/context.ts";
import { adopted, askController } from "../../context/controller-calls.ts";
import { type Call, handler } from "../handler.ts";
import { withoutAuthorizer } from "./disabled-features.ts";

/*
 * DeleteAcls: 1–3, at any broker; the controller decides.
 *
 * Behaviour: one result for each filter, with the rules that it meant. One that means none is no fault. Answered when
 * this broker heeds them no more. Without authorization SECURITY_DISABLED.
 */

type Result = DeleteAclsResponse["filterResults"][number];

/** The controller's own limit is longer: a request names no time-out. */
const TIMEOUT_MS = 30_000;

const refused = ({ errorCode, errorMessage }: { errorCode: number; errorMessage: string | null }): Result => ({
  errorCode,
  errorMessage,
  matchingAcls: [],
});
const UNKNOWN = refused({ errorCode: kafkaErrors.INVALID_REQUEST, errorMessage: UNKNOWN_ENUM_VALUE });

async function remove(
  request: DeleteAclsRequest,
  call: Call<DeleteAclsResponse>,
  broker: BrokerContext,
): Promise<void> {
  const answer = (filterResults: readonly Result[]): void => call.answer({ throttleTimeMs: 0, filterResults });
  const general = broker.access === null ? withoutAuthorizer : clusterDenial(call, "ALTER");
  if (general !== null) return answer(request.filters.map(() => refused(general)));
  const asked = request.filters.map(filterOf);
  const filters = asked.filter((filter): filter is AclFilter => filter !== null);
  const response = await askController(broker, { kind: "deleteAcls", filters }, TIMEOUT_MS);
  if (response.kind === "failed") return answer(request.filters.map(() => refused(response)));
  const gone = response.filters.flatMap(({ deleted }) => deleted.map(aclKey));
  await adopted(broker, () => !gone.some((key) => broker.access?.rules.has(key) === true));
  const results = response.filters.map(({ errorCode, errorMessage, deleted }): Result => {
    const matchingAcls = deleted.map((row) => {
      return { errorCode: 0, errorMessage: null, ...resourceOf(row), ...entryOf(row) };
    });
    return { errorCode, errorMessage, matchingAcls };
  });
  answer(asked.map((filter) => (filter === null ? UNKNOWN : (results.shift() ?? UNKNOWN))));
}

export const deleteAclsHandler = handler(deleteAcls, { served: { min: 1, max: 3 } }, remove);
