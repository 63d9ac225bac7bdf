import type { StatePool } from "../client-state/state-pool.ts";
import type { Change, Entry } from "./entries.ts";
import type { Execution } from "./execution.ts";
import { entryBytes } from "./registry-state.ts";
import { DEFAULT_CONTEXT } from "./subjects.ts";

/* Which changes fit in the registry's memory. Shares are parts of its limit. */

/** Above this, only an administrator stores settings for a subject without versions. */
const SETTINGS_SHARE = 0.1;
/** A context's next id outlasts its schemas. An administrator can create contexts up to twice this share. */
const CONTEXTS_SHARE = 0.02;
/** For the contexts that one user has created, unless that user is an administrator. */
const USER_CONTEXTS_SHARE = CONTEXTS_SHARE / 4;

const FULL =
  "The schema registry is full; permanently delete unused subjects (`tidemark schemas usage` lists the largest), " +
  "or give the brokers more memory.";
const TOO_MANY_SETTINGS =
  "The schema registry has too many settings; register a schema in the subject first, " +
  "or remove unused settings (`tidemark schemas usage` lists them).";
const TOO_MANY_CONTEXTS =
  "The schema registry or this user has too many contexts; use an existing context, " +
  "or have an administrator run `tidemark schemas delete-context CONTEXT`.";

/** Why the changes must not be stored, or null. A problem is counted as a rejection. */
export function memoryProblem(execution: Execution, changes: readonly Change[], memory: StatePool): string | null {
  const { state, access } = execution;
  const added: Entry[] = [];
  let growth = 0;
  for (const { key, entry } of changes) {
    const before = state.entries.get(key);
    if (before === undefined && entry !== null) added.push(entry);
    growth += (entry === null ? 0 : entryBytes(entry)) - (before === undefined ? 0 : entryBytes(before));
  }
  // A deletion always fits, although it can add to a summary: summaries are bounded.
  if (changes.some(({ entry }) => entry?.kind === "retired")) return null;
  for (const entry of added) {
    const problem = shareProblem(execution, entry);
    if (problem === null) continue;
    memory.reject();
    return problem;
  }
  if (memory.hasRoomToGrow(growth)) return null;
  const [first] = added;
  const scope = first !== undefined && "scope" in first ? first.scope : null;
  // The registry itself has only two settings, and the remaining tenth is for an administrator's other settings.
  if (scope === "") return null;
  const isAdmitted = scope !== null && access.mayAlterCluster ? memory.admitsToLimit(growth) : memory.reject();
  return isAdmitted ? null : FULL;
}

function shareProblem({ state, access, limitBytes }: Execution, entry: Entry): string | null {
  if ("scope" in entry) {
    const hasRoom = state.partBytes.settings < SETTINGS_SHARE * limitBytes;
    return hasRoom || state.hasSubject(entry.scope) || access.mayAlterCluster ? null : TOO_MANY_SETTINGS;
  }
  if (entry.kind !== "nextId" || entry.context === DEFAULT_CONTEXT) return null;
  const share = state.partBytes.contexts / limitBytes;
  const ownBytes = state.contextsCreatedBy(entry.creator ?? "").reduce((sum, one) => sum + entryBytes(one), 0);
  const hasRoom = share < CONTEXTS_SHARE && ownBytes < USER_CONTEXTS_SHARE * limitBytes;
  return hasRoom || (share < 2 * CONTEXTS_SHARE && access.mayAlterCluster) ? null : TOO_MANY_CONTEXTS;
}
