import type { Semaphore } from "#base/semaphore.ts";
import { sleep } from "#base/clock.ts";
import type { Logger } from "#base/logging.ts";
import { failMirrors } from "../../client/admin/mirror-requests.ts";
import type { MirroredTopic } from "../../client/admin/mirror-status.ts";
import { copySchemas } from "../../client/schemas/registry/copy.ts";
import type { MirrorContext } from "../context.ts";
import { chunksOf, copiedTopics, isOwnTopic, targetStatus, warningOnce } from "./clusters.ts";
import { endImportMode, subjectsOf, topicOf } from "./subjects.ts";

/** Every copy reads all versions from both registries, so a round pauses after this many subjects. */
const SUBJECTS_PER_COPY = 50;
const PAUSE_MS = 1000;

const namesOf = (topics: readonly MirroredTopic[]): Set<string> => new Set(topics.map(({ name }) => name));
const without = (names: ReadonlySet<string>, others: ReadonlySet<string>): Set<string> =>
  new Set([...names].filter((name) => !others.has(name)));

/** Copies the subjects of the mirrored topics and the shared subjects, and keeps them in IMPORT mode. */
export class SchemaCopier {
  readonly #context: MirrorContext;
  readonly #warn: Logger["warn"];

  constructor(context: MirrorContext) {
    this.#context = context;
    this.#warn = warningOnce(context);
  }

  async copy(exclusive: Semaphore): Promise<void> {
    const { registries, clock } = this.#context;
    if (registries === null || (await exclusive.pass(() => copiedTopics(this.#context))).length === 0) return;
    const all = await this.#allTopics();
    for (const [index, chunk] of chunksOf(
      await registries.source.subjects({ deleted: true }),
      SUBJECTS_PER_COPY,
    ).entries()) {
      if (index > 0) await sleep(clock, PAUSE_MS);
      await exclusive.pass(async () => {
        const topics = await copiedTopics(this.#context);
        const subjects = subjectsOf(chunk, { all, selected: namesOf(topics), includesShared: topics.length > 0 });
        await this.#copy(subjects, { all, topics, keepsImportMode: true });
        await this.#releaseAfterForce(topics, all);
      });
    }
  }

  /** A forced promotion does not wait for this process, whose copy may have entered IMPORT mode after it. */
  async #releaseAfterForce(before: readonly MirroredTopic[], all: ReadonlySet<string>): Promise<void> {
    const { topics } = await targetStatus(this.#context.target);
    const open = topics.filter((topic) => isOwnTopic(this.#context, topic) && topic.mirror?.state !== "closing");
    const selected = without(namesOf(before), namesOf(open));
    if (selected.size === 0) return;
    await endImportMode(this.#context.registries!.target, { all, selected, includesShared: open.length === 0 });
  }

  /**
   * The last copy for these topics, which ends IMPORT mode. Shared subjects leave it with the last mirrored topic.
   * Returns the topics whose schemas are incomplete.
   */
  async finish(topics: readonly MirroredTopic[]): Promise<Set<string>> {
    const { registries } = this.#context;
    if (registries === null) return new Set();
    const [all, selected] = [await this.#allTopics(), namesOf(topics)];
    const isLast = (await copiedTopics(this.#context)).every(({ name }) => selected.has(name));
    const subjects = await registries.source.subjects({ deleted: true });
    const shared = subjectsOf(subjects, { all, selected: new Set(), includesShared: true });
    if (!isLast) await this.#copy(shared, { all, topics, keepsImportMode: true });
    const own = subjectsOf(subjects, { all, selected, includesShared: isLast });
    const incomplete = await this.#copy(own, { all, topics, keepsImportMode: false });
    // The source may have deleted a subject permanently since it was copied.
    await endImportMode(registries.target, { all, selected: without(selected, incomplete), includesShared: isLast });
    return incomplete;
  }

  /** A subject of a local or promoted topic is not shared either. */
  async #allTopics(): Promise<Set<string>> {
    const { source, target } = this.#context;
    return new Set([...(await source.cluster(null)).topics.keys(), ...(await target.cluster(null)).topics.keys()]);
  }

  /** Fails the topics whose subjects conflict with local ones. Returns the topics with any problem. */
  async #copy(
    subjects: readonly string[],
    {
      all,
      topics,
      keepsImportMode,
    }: { all: ReadonlySet<string>; topics: readonly MirroredTopic[]; keepsImportMode: boolean },
  ): Promise<Set<string>> {
    const { registries, target, logger, signal } = this.#context;
    if (registries === null || subjects.length === 0) return new Set();
    const { importedCount, problems, warnings } = await copySchemas({
      ...registries,
      subjects,
      keepsImportMode,
      signal,
    });
    if (importedCount > 0) logger.info("schemas copied", { versions: importedCount });
    for (const reason of warnings) this.#warn("schemas are copied incompletely", { reason });
    for (const { subject, version, message } of problems) {
      this.#warn("schema is not copied", { subject, version, reason: message });
    }
    const failures = topics.flatMap(({ name, topicId }) => {
      const conflict = problems.find(({ subject, isConflict }) => isConflict && topicOf(subject, all) === name);
      if (conflict === undefined) return [];
      const message =
        `Subject ${conflict.subject}, version ${conflict.version}: ${conflict.message}. The records would be decoded ` +
        "with another schema; mirror the topic into a cluster whose registry has no schemas of its own.";
      return [{ topicId, reason: "SchemaConflict", message }];
    });
    if (failures.length > 0) await failMirrors(target, failures);
    return new Set(problems.flatMap(({ subject }) => topicOf(subject, all) ?? []));
  }
}
