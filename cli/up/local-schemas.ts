import { sleep } from "#base/clock.ts";
import { TidemarkError } from "#base/errors.ts";
import { printable } from "#base/printable.ts";
import {
  ADMINISTRATOR_ACLS,
  DECLARATION_TIMEOUT_MS,
  DECLARE_SCHEMA_PATH,
  type DeclarationResult,
  declarationResultOf,
} from "#contract/schema-declaration.ts";
import type { Resources } from "../../operator/resources/read.ts";
import { declarationOf, type SchemaObject, subjectOf } from "../../operator/resources/schema-resource.ts";
import { requestJson } from "../local/json-request.ts";
import type { Applied } from "./local-topics.ts";
import type { ClusterLinks } from "./registration.ts";

const RETRY_MS = 250;
const UNAVAILABLE_MS_MAX = 30_000;
const MIRRORING =
  "skipped: a new version could take the id of a mirrored schema; " +
  "promote all mirrored topics, then remove spec.mirror and restart";

async function declare(schema: SchemaObject, brokerUrl: string, links: ClusterLinks): Promise<DeclarationResult> {
  const { clock } = links;
  const body = declarationOf(schema, { namespace: "", acls: ADMINISTRATOR_ACLS });
  for (const untilMs = clock.monotonic() + UNAVAILABLE_MS_MAX; ; await sleep(clock, RETRY_MS)) {
    const { url: _, ...authentication } = links.controller();
    const options = { ...authentication, body, timeoutMs: DECLARATION_TIMEOUT_MS };
    const result = declarationResultOf(await requestJson(brokerUrl + DECLARE_SCHEMA_PATH, options));
    if (result.problem?.kind !== "unavailable" || links.isStopping() || clock.monotonic() >= untilMs) return result;
  }
}

/**
 * Applies the Schemas of the files as an administrator, in any order that their references allow. A Schema that waits
 * for a mirror, a restore, an import or the recovery from a loss is skipped until the next start.
 * @param brokerUrl  any broker's internal port.
 * @throws TidemarkError REFUSED naming the subject.
 */
export async function applySchemas(
  { cluster, schemas }: Pick<Resources, "cluster" | "schemas">,
  brokerUrl: string,
  links: ClusterLinks,
): Promise<Applied[]> {
  if (cluster?.spec.mirror?.schemaRegistry !== undefined) {
    return schemas.map((schema) => ({ what: `subject ${subjectOf(schema)}`, did: MIRRORING }));
  }
  const results = new Map<SchemaObject, DeclarationResult>();
  const registeredCount = (): number => results.values().reduce((sum, { versions = [] }) => sum + versions.length, 0);
  for (let before = -1, open = schemas; open.length > 0 && registeredCount() > before;) {
    before = registeredCount();
    for (const schema of open) results.set(schema, await declare(schema, brokerUrl, links));
    open = open.filter((schema) => results.get(schema)?.problem?.kind === "reference");
  }
  const isSkipped = ({ problem }: DeclarationResult): boolean =>
    problem?.kind === "restore" || problem?.kind === "import" || problem?.kind === "loss";
  const failures = [...results].filter(([, result]) => result.problem !== null && !isSkipped(result));
  // A missing reference may only follow from another Schema's problem.
  const cause = failures.find(([, { problem }]) => problem?.kind !== "reference");
  const failure = cause ?? (results.values().some(isSkipped) ? undefined : failures[0]);
  if (failure !== undefined) {
    throw new TidemarkError("REFUSED", `subject ${subjectOf(failure[0])}: ${printable(failure[1].problem!.message)}`);
  }
  return Array.from(results, ([schema, { versions, problem }]) => ({
    what: `subject ${subjectOf(schema)}`,
    did:
      problem === null
        ? `version ${versions!.at(-1)!.version}, id ${versions!.at(-1)!.id}`
        : `skipped until the next start: ${problem.message}`,
  }));
}
