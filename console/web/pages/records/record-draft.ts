/* The input of the produce dialog. It outlasts the dialog, so that Escape or Back loses nothing. */
import { useState } from "preact/hooks";
import type { InputOf } from "../../../api/api.ts";
import type { PartitionerName, TypedBytes } from "../../../api/records.ts";
import type { SessionInfo } from "../../../api/session.ts";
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

/** By topic. Records can be confidential, so drafts are only in memory, and the next login does not get them. */
const draftsBySession = new WeakMap<SessionInfo, Map<string, RecordDraft>>();

function sessionDrafts(): Map<string, RecordDraft> {
  const drafts = draftsBySession.get(currentSession()) ?? new Map<string, RecordDraft>();
  draftsBySession.set(currentSession(), drafts);
  return drafts;
}

export function useRecordDraft(topic: string): DraftState {
  const [state, setState] = useState(() => {
    const kept = sessionDrafts().get(topic);
    return { draft: kept ?? EMPTY, isRestored: kept !== undefined };
  });
  return {
    ...state,
    edit(changes) {
      const draft = { ...state.draft, ...changes };
      sessionDrafts().set(topic, draft);
      setState({ ...state, draft });
    },
    discard() {
      sessionDrafts().delete(topic);
      setState({ draft: EMPTY, isRestored: false });
    },
  };
}
