import type { VNode } from "preact";
import { Notice } from "../../ui/states.tsx";
import { Name } from "../../ui/values.tsx";

/** Warns that a Topic resource manages the topic. `children` says what follows for the edit. */
export function OwnerNotice({ owner, children }: { owner: string | null; children: string }): VNode | null {
  if (owner === null) return null;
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
