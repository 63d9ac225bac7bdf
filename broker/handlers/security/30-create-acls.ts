import { kafkaErrors } from "#base/error-codes.ts";
import { aclKey, type AclRow } from "#contract/acls.ts";
import type { Outcome } from "#contract/admin-calls.ts";
import { ACL_WARNING } from "#contract/token-naming.ts";
import { type CreateAclsRequest, type CreateAclsResponse, createAcls } from "#protocol/apis/30-create-acls.ts";
import { rowOf, UNKNOWN_ENUM_VALUE } from "../../security/acl-wire.ts";
import { clusterDenial } from "../shared/cluster-authorization.ts";
import type { BrokerContext } from "../../context/context.ts";
import { adopted, askController } from "../../context/controller-calls.ts";
import { type Call, handler } from "../handler.ts";
import { withoutAuthorizer } from "./disabled-features.ts";

/*
 * CreateAcls: 1–3, at any broker; the controller decides.
 *
 * Behaviour: one result for each rule. One that is there already is no fault. Answered when this broker heeds them.
 * The message of a successful result warns of a principal that no client can have.
 * Without authorization SECURITY_DISABLED.
 */

/** The controller's own limit is longer: a request names no time-out. */
const TIMEOUT_MS = 30_000;
const UNKNOWN: Outcome = { errorCode: kafkaErrors.INVALID_REQUEST, errorMessage: UNKNOWN_ENUM_VALUE };

async function create(
  { creations }: CreateAclsRequest,
  call: Call<CreateAclsResponse>,
  broker: BrokerContext,
): Promise<void> {
  const answer = (results: readonly Outcome[]): void =>
    call.answer({
      throttleTimeMs: 0,
      results: results.map(({ errorCode, errorMessage }) => ({ errorCode, errorMessage })),
    });
  const general = broker.access === null ? withoutAuthorizer : clusterDenial(call, "ALTER");
  if (general !== null) return answer(creations.map(() => general));
  const rows = creations.map(rowOf);
  const acls = rows.filter((row): row is AclRow => row !== null);
  const response = await askController(broker, { kind: "createAcls", acls }, TIMEOUT_MS);
  if (response.kind === "failed") return answer(creations.map(() => response));
  const made = acls.filter((_, at) => response.acls[at]?.errorCode === kafkaErrors.NONE);
  await adopted(broker, () => made.every((row) => broker.access?.rules.has(aclKey(row)) === true));
  const outcomes = [...response.acls];
  answer(rows.map((row) => (row === null ? UNKNOWN : withWarning(outcomes.shift() ?? UNKNOWN, row, broker))));
}

function withWarning(outcome: Outcome, row: AclRow, { access }: BrokerContext): Outcome {
  const warning = outcome.errorCode === kafkaErrors.NONE ? (access?.warningAbout(row) ?? null) : null;
  return warning === null ? outcome : { ...outcome, errorMessage: ACL_WARNING + warning };
}

export const createAclsHandler = handler(createAcls, { served: { min: 1, max: 3 } }, create);
