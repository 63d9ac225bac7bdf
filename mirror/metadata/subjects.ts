import { contextOf } from "../../client/schemas/registered-schema.ts";
import { readEach } from "../../client/schemas/registry/read-each.ts";
import type { RegistryApi } from "../../client/schemas/registry/registry-api.ts";

/**
 * The topic of a subject named `TOPIC-key`, `TOPIC-value` or `TOPIC-RECORD`. Null for a shared subject, such as one
 * that is named after its record. Record names have no hyphen.
 */
export function topicOf(subject: string, topics: ReadonlySet<string>): string | null {
  const name = subject.slice(contextOf(subject).length);
  const topic = name.slice(0, Math.max(0, name.lastIndexOf("-")));
  return topics.has(topic) ? topic : null;
}

export interface SubjectSelection {
  /** All topics, so that the subjects of the others do not count as shared. */
  readonly all: ReadonlySet<string>;
  readonly selected: ReadonlySet<string>;
  readonly includesShared: boolean;
}

export const subjectsOf = (subjects: readonly string[], selection: SubjectSelection): string[] =>
  subjects.filter((subject) => {
    const topic = topicOf(subject, selection.all);
    return topic === null ? selection.includesShared : selection.selected.has(topic);
  });

/** Lets clients register schemas again. It needs only the target. */
export async function endImportMode(registry: RegistryApi, selection: SubjectSelection): Promise<void> {
  await readEach(subjectsOf(await registry.subjects({ deleted: true }), selection), async (subject) => {
    if ((await registry.mode(subject)) === "IMPORT") await registry.setMode(subject, null);
  });
}
