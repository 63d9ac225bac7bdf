import { isDeepStrictEqual } from "node:util";
import { compareSchemas, type SchemaComparison } from "../../client/schemas/registry/copy.ts";
import { readEach } from "../../client/schemas/registry/read-each.ts";
import type { RegistryApi } from "../../client/schemas/registry/registry-api.ts";
import { hasEffect } from "../../client/schemas/registry/settings-plan.ts";
import { chunksOf } from "../metadata/clusters.ts";
import { subjectsOf, topicOf } from "../metadata/subjects.ts";
import { type Difference, different, documented, pending } from "./differences.ts";
import type { Both } from "./log.ts";
import type { TopicPair } from "./topic-match.ts";
import { settled, type Verification } from "./verification.ts";

const SUBJECTS_PER_COMPARISON = 200;
const CONFLICT_REMEDY = "check the registries' URLs, or mirror into a cluster that has no schemas of its own";
const LATE_REMEDY =
  "the mirror no longer copies this subject; if records need the version, see `tidemark schemas copy --help`";
const DETAILS_REMEDY = "delete these versions permanently in the target, and copy them again";
const SETTING_REMEDY = "the mirror does not copy this setting; set it in the target's registry";

const subjectNamed = (name: string) => ({ kind: "schema", name }) as const;

function differencesOf(comparison: SchemaComparison, isFollowed: (subject: string) => boolean): Difference[] {
  const versions = comparison.problems.map(({ subject, version, isConflict, message: problem }) => {
    const [about, message] = [subjectNamed(subject), `version ${version}: ${problem}`];
    if (isConflict) return different(about, "SchemaConflict", { message, remedy: CONFLICT_REMEDY });
    if (isFollowed(subject)) return pending(about, "SchemaDiffers", message);
    return different(about, "SchemaDiffers", { message, remedy: LATE_REMEDY });
  });
  const levels = comparison.settings.levels.map(({ scope, level }) => {
    const message = `the compatibility level is ${level ?? "inherited"} in the source, but not in the target`;
    if (isFollowed(scope!)) return pending(subjectNamed(scope!), "CompatibilityDiffers", message);
    return different(subjectNamed(scope!), "CompatibilityDiffers", { message, remedy: SETTING_REMEDY });
  });
  return [
    ...versions,
    ...levels,
    ...comparison.extras.map(({ subject, version }) =>
      documented(subjectNamed(subject), "ExtraSchema", `only the target has version ${version}`),
    ),
    ...comparison.warnings.map((message) =>
      different(subjectNamed("*"), "SchemaDetailsDiffer", { message, remedy: DETAILS_REMEDY }),
    ),
  ];
}

/** The settings that no mirror copies, of a subject or, for null, of the registry. */
async function uncopiedSettings({ source, target }: Both<RegistryApi>, subject: string | null): Promise<Difference[]> {
  const [original, copy] = [await source.config(subject), await target.config(subject)];
  const messages = Object.entries(original ?? {})
    .filter(
      ([key, value]) => key !== "compatibilityLevel" && hasEffect(value) && !isDeepStrictEqual(value, copy?.[key]),
    )
    .map(([key, value]) => `${key} is ${JSON.stringify(value)} in the source, but not in the target`);
  if (subject === null) {
    const [wanted, actual] = [await source.effectiveLevel(null), await target.effectiveLevel(null)];
    const message = `the global compatibility level is ${wanted} in the source, and ${actual} in the target`;
    if (wanted !== actual) messages.push(message);
  }
  const about = subjectNamed(subject ?? "*");
  return messages.map((message) => different(about, "RegistrySetting", { message, remedy: SETTING_REMEDY }));
}

/** A forced promotion that cannot reach the registry leaves IMPORT mode on. */
async function importMode(target: RegistryApi, subject: string): Promise<Difference[]> {
  if ((await target.mode(subject)) !== "IMPORT") return [];
  const message = "the topic is promoted, but its subject is in IMPORT mode, so producers cannot register schemas";
  const remedy = "repeat the promotion with --force";
  return [different(subjectNamed(subject), "SubjectInImportMode", { message, remedy })];
}

/** Compares the subjects of the copied topics, the shared subjects, and those that they reference. */
export async function schemaDifferences(
  verification: Verification,
  pairs: readonly TopicPair[],
): Promise<Difference[]> {
  const { registries, source, target, counts } = verification;
  if (registries === null) return [];
  const all = new Set([...(await source.cluster(null)).topics.keys(), ...(await target.cluster(null)).topics.keys()]);
  const selected = new Set(pairs.map((pair) => pair.source.name));
  const mirrored = new Set(pairs.flatMap((pair) => (pair.promotion === null ? pair.source.name : [])));
  const isFollowed = (subject: string): boolean => {
    const topic = topicOf(subject, all);
    return topic !== null && selected.has(topic) ? mirrored.has(topic) : mirrored.size > 0;
  };
  const subjects = new Set([
    ...subjectsOf(await registries.source.subjects({ deleted: true }), { all, selected, includesShared: true }),
    ...subjectsOf(await registries.target.subjects({ deleted: true }), { all, selected, includesShared: false }),
  ]);
  const chunks = chunksOf([...subjects], SUBJECTS_PER_COMPARISON);
  const results: Difference[][] = [];
  const differences = await settled(verification, async () => {
    for (const [index, chunk] of chunks.entries()) {
      if (results[index]?.some(({ isPending }) => isPending) === false) continue;
      const comparison = await compareSchemas({ ...registries, subjects: chunk });
      const configured = comparison.settings.warnings.length > 0 ? chunk : [];
      const ofSettings = await readEach(configured, (subject) => uncopiedSettings(registries, subject));
      results[index] = [...differencesOf(comparison, isFollowed), ...ofSettings.flat()];
    }
    // Several chunks may reference one subject.
    return [...new Map(results.flat().map((one) => [`${one.name} ${one.message}`, one])).values()];
  });
  counts.subjects = subjects.size;
  const promotedTopics = new Set([...selected].filter((name) => !mirrored.has(name)));
  const promoted = subjectsOf([...subjects], { all, selected: promotedTopics, includesShared: false });
  const ofModes = await readEach(promoted, (subject) => importMode(registries.target, subject));
  return [...differences, ...ofModes.flat(), ...(await uncopiedSettings(registries, null))];
}
