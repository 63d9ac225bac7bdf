import { parse, parseAllDocuments } from "yaml";
import { until } from "#testing/until.ts";
import { API_VERSION } from "../../../operator/resources/fields.ts";
import type { Answer, ApiServer } from "./api-server.ts";
import { type Kind, PLURALS, topic } from "./case.ts";
import { crdFiles, policyFile } from "./crd-files.ts";

const DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";

export const messageOf = ({ status, body }: Answer): string =>
  `${status} ${typeof body["message"] === "string" ? body["message"] : JSON.stringify(body)}`;

/** Objects of one kind in the namespace `default`; one of them, or a subresource of it. */
export const pathOf = (kind: Kind, name = "", subresource = ""): string =>
  ["/apis/tidemark.dev/v1alpha1/namespaces/default", PLURALS[kind], name, subresource].filter(Boolean).join("/");

/** Applies every definition of `crds/`; resolves once the API server serves their objects. */
export async function installDefinitions(server: ApiServer): Promise<void> {
  for (const { kind, text } of crdFiles()) {
    const answer = await server.call({ method: "POST", path: DEFINITIONS, body: parse(text) as unknown });
    if (answer.status !== 201) throw new Error(`${kind} is refused: ${messageOf(answer)}`);
    if (answer.warnings.length > 0) throw new Error(`${kind} has warnings: ${answer.warnings.join("; ")}`);
  }
  for (const kind of Object.keys(PLURALS) as Kind[]) {
    const isServed = async () => (await server.call({ method: "GET", path: pathOf(kind) })).status === 200;
    await until(`${kind} is served`, isServed);
  }
}

/** Applies the admission policy of `crds/`; resolves once it rejects a typo. */
export async function installPolicy(server: ApiServer): Promise<void> {
  const plurals = ["validatingadmissionpolicies", "validatingadmissionpolicybindings"];
  for (const [index, document] of parseAllDocuments(policyFile().text).entries()) {
    const path = `/apis/admissionregistration.k8s.io/v1/${plurals[index]}`;
    const answer = await server.call({ method: "POST", path, body: document.toJS() as unknown });
    if (answer.status !== 201) throw new Error(`the admission policy is rejected: ${messageOf(answer)}`);
  }
  const body = { apiVersion: API_VERSION, kind: "Topic", metadata: { name: "a" }, spec: topic({ typo: 1 }) };
  const isEnforced = async (): Promise<boolean> =>
    (await server.call({ method: "POST", path: `${pathOf("Topic")}?dryRun=All`, body })).status === 422;
  await until("the admission policy is enforced", isEnforced);
}

interface Definition {
  readonly metadata: { readonly name: string; readonly resourceVersion: string };
  readonly spec: { readonly versions: readonly { readonly schema: unknown }[] };
}

/** Puts another schema in place of a kind's, as an earlier or later version of the chart would. */
export async function replaceSchema(server: ApiServer, kind: Kind, schema: unknown): Promise<void> {
  const target = `${DEFINITIONS}/${PLURALS[kind]}.tidemark.dev`;
  const { body } = await server.call({ method: "GET", path: target });
  const { spec, ...rest } = body as unknown as Definition;
  const [version] = spec.versions;
  const changed = { ...rest, spec: { ...spec, versions: [{ ...version, schema: { openAPIV3Schema: schema } }] } };
  const answer = await server.call({ method: "PUT", path: target, body: changed });
  if (answer.status !== 200) throw new Error(`another schema for ${kind} is refused: ${messageOf(answer)}`);
}

/** The schema of a kind as `crds/` has it. */
export function schemaOf(kind: Kind): unknown {
  const text = crdFiles().find((file) => file.kind === kind)?.text ?? "";
  const { spec } = parse(text) as { spec: { versions: { schema: { openAPIV3Schema: unknown } }[] } };
  return spec.versions[0]?.schema.openAPIV3Schema;
}
