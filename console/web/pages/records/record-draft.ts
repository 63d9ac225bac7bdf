/* The input of the produce dialog. It outlasts the dialog, so that Escape or Back loses nothing. */
import { useState } from "preact/hooks";
import type { InputOf } from "../../../api/api.ts";
import type { PartitionerName, TypedBytes } from "../../../api/records.ts";
import type { SessionInfo } from "../../../api/session.ts";
import { problemOf } from "../../lib/server.ts";
import { currentSession } from "../../lib/session.ts";

/** A key or a value. */
export interface Draft {
  /** A null part keeps its encoding, which applies again when the user types. */
  readonly isNull: boolean;
  readonly encoding: TypedBytes["encoding"] | "schema";
  readonly text: string;
  readonly schema: string;
  readonly message: string;
}

export interface RecordDraft {
  readonly key: Draft;
  readonly value: Draft;
  readonly headers: InputOf<"records.produce">["headers"];
  readonly partition: string;
  readonly partitioner: PartitionerName;
}

interface DraftState {
  readonly draft: RecordDraft;
  /** Whether the dialog has opened with an earlier draft. */
  readonly isRestored: boolean;
  /** Whether that draft was sent, and its outcome is still unknown. */
  readonly mayBeWritten: boolean;
  /** Runs the request that writes the draft. */
  readonly send: <T>(request: () => Promise<T>) => Promise<T>;
  readonly edit: (changes: Partial<RecordDraft>) => void;
  readonly discard: () => void;
}

const EMPTY_PART: Draft = { isNull: false, encoding: "utf8", text: "", schema: "latest", message: "" };
const EMPTY: RecordDraft = {
  key: { ...EMPTY_PART, isNull: true },
  value: EMPTY_PART,
  headers: [],
  partition: "",
  partitioner: "java",
};

type KeptDraft = Pick<DraftState, "draft" | "mayBeWritten">;

const NOTHING_KEPT: KeptDraft = { draft: EMPTY, mayBeWritten: false };

/** By topic. Records can be confidential, so drafts are only in memory, and the next login does not get them. */
const draftsBySession = new WeakMap<SessionInfo, Map<string, KeptDraft>>();

export function useRecordDraft(topic: string): DraftState {
  const drafts = draftsBySession.get(currentSession()) ?? new Map<string, KeptDraft>();
  draftsBySession.set(currentSession(), drafts);
  const kept = (): KeptDraft => drafts.get(topic) ?? NOTHING_KEPT;
  const keep = (changes: Partial<KeptDraft>): void => void drafts.set(topic, { ...kept(), ...changes });
  const [state, setState] = useState(() => ({ ...kept(), isRestored: drafts.has(topic) }));
  return {
    ...state,
    async send(request) {
      const { mayBeWritten } = kept();
      keep({ mayBeWritten: true });
      try {
        return await request();
      } catch (error) {
        if (problemOf(error).kind !== "unknown-outcome") keep({ mayBeWritten });
        throw error;
      }
    },
    edit(changes) {
      const draft = { ...state.draft, ...changes };
      keep({ draft });
      setState({ ...state, draft });
    },
    discard() {
      drafts.delete(topic);
      setState({ ...NOTHING_KEPT, isRestored: false });
    },
  };
}
