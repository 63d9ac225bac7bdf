import { TidemarkError } from "#base/errors.ts";
import { printableLines } from "#base/printable.ts";
import type { VersionSelector } from "#contract/registry.ts";
import { NOT_FOUND, type RegistryApi, type Schema, unless } from "../../client/schemas/registry/registry-api.ts";
import { readEach } from "../../client/schemas/registry/read-each.ts";
import { readSnapshot } from "../../client/schemas/registry/snapshot.ts";
import { endWithReader } from "../terminal/exit.ts";
import { print } from "../terminal/table.ts";
import { type SchemasOptions, withRegistry } from "./with-registry.ts";

interface ReadOptions extends SchemasOptions {
  readonly deleted?: boolean;
  readonly id?: number;
  readonly schemaOnly?: boolean;
}

/** `tidemark schemas list`. */
export async function listSubjects(options: ReadOptions): Promise<void> {
  endWithReader();
  const { deleted: includesDeleted = false } = options;
  const json = await withRegistry(options, async (registry) => {
    const subjects = await registry.subjects({ deleted: includesDeleted });
    const live = await readEach(subjects, (subject) => unless(NOT_FOUND, registry.version(subject, "latest")));
    const others = await readSnapshot(registry, includesDeleted ? subjects.filter((_, index) => !live[index]) : []);
    return subjects.flatMap((subject, index) => {
      const last = live[index] ?? others.get(subject)?.at(-1);
      if (last === undefined) return [];
      return [{ subject, version: last.version, id: last.id, schemaType: last.schemaType, deleted: !live[index] }];
    });
  });
  const rows = json.map(({ subject, version, id, schemaType, deleted }) => [
    subject,
    `${version}${deleted ? " (deleted)" : ""}`,
    String(id),
    schemaType,
  ]);
  print(options.output, { json, rows: [["SUBJECT", "VERSION", "ID", "TYPE"], ...rows] });
}

interface Shown {
  readonly json: Schema & { readonly id: number };
  readonly rows: readonly (readonly string[])[];
}

async function byId(registry: RegistryApi, id: number, subject: string | null): Promise<Shown> {
  const schema = await registry.schemaById(id, subject);
  const usedBy = await registry.versionsOfId(id, subject);
  const json = { id, ...schema, usedBy };
  return { json, rows: usedBy.map((one) => ["subject", `${one.subject} version ${one.version}`]) };
}

async function byVersion(
  registry: RegistryApi,
  { subject, version, deleted }: { subject: string; version: VersionSelector; deleted: boolean },
): Promise<Shown> {
  const versions = await registry.versions(subject, { deleted });
  const found = await registry.version(subject, version === "latest" ? (versions.at(-1) ?? version) : version, {
    deleted,
  });
  const isDeleted = deleted && !(await registry.versions(subject)).includes(found.version);
  const compatibility = await registry.effectiveLevel(subject);
  const json = { ...found, deleted: isDeleted, versions, compatibility };
  const rows = [
    ["subject", subject],
    ["version", `${found.version}${isDeleted ? " (deleted)" : ""}`],
    ["versions", versions.join(", ")],
    ["compatibility", compatibility],
  ];
  return { json, rows };
}

/** `tidemark schemas show`. */
export async function showSchema(
  { subject, version }: { readonly subject: string | undefined; readonly version: VersionSelector | undefined },
  options: ReadOptions,
): Promise<void> {
  endWithReader();
  const { id, deleted = false, schemaOnly = false, output } = options;
  if (id === undefined && subject === undefined) throw new TidemarkError("BAD_INPUT", "name a subject, or use --id");
  if (id !== undefined && version !== undefined) throw new TidemarkError("BAD_INPUT", "--id conflicts with a version");
  if (schemaOnly && output === "json") throw new TidemarkError("BAD_INPUT", "--schema-only conflicts with JSON output");
  const { json, rows } = await withRegistry(options, (registry) =>
    id === undefined
      ? byVersion(registry, { subject: subject!, version: version ?? "latest", deleted })
      : byId(registry, id, subject ?? null),
  );
  const details = [
    ["id", String(json.id)],
    ...(json.guid === undefined ? [] : [["guid", json.guid]]),
    ["type", json.schemaType],
    ...json.references.map((one) => ["reference", `${one.name}=${one.subject}:${one.version}`]),
  ];
  if (!schemaOnly) print(output, { json, rows: [...rows, ...details, []] });
  if (output !== "json") process.stdout.write(`${printableLines(indented(json).replaceAll("\r\n", "\n").trimEnd())}\n`);
}

/** TypeScript does not declare it yet. */
const { rawJSON } = JSON as unknown as { rawJSON(text: string): unknown };

/** Registries return JSON without white space. Numbers keep their digits, because a default may exceed 2^53. */
function indented({ schema, schemaType }: Schema): string {
  if (schemaType === "PROTOBUF") return schema;
  const exact = (_key: string, value: unknown, { source }: { source?: string } = {}): unknown =>
    typeof value === "number" ? rawJSON(source!) : value;
  try {
    return JSON.stringify(JSON.parse(schema, exact), null, 2);
  } catch {
    return schema;
  }
}
