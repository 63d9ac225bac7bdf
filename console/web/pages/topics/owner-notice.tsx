import type { VNode } from "preact";
import { currentSession } from "../../lib/session.ts";
import { Notice } from "../../ui/states.tsx";
import { Name } from "../../ui/values.tsx";

const isLocal = (): boolean => !currentSession().commandOptions.some((word) => /^--(bootstrap|cluster)/.test(word));

/** Brokers do not know which topics came from a file. */
const FileHint = (): VNode => (
  <p class="field-hint">
    If a file of <code>tidemark up -f</code> defines this topic, change the file too: each start applies it again.
  </p>
);

/** Warns that a Topic resource manages the topic. `children` says what follows for the edit. */
export function OwnerNotice({ owner, children }: { owner: string | null; children: string }): VNode | null {
  if (owner === null) return isLocal() ? <FileHint /> : null;
  return (
    <Notice tone="warning">
      The Topic resource{" "}
      <strong>
        <Name text={owner} />
      </strong>{" "}
      manages this topic. {children}
    </Notice>
  );
}
