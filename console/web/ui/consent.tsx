import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { printable } from "#base/printable.ts";
import { Checkbox } from "./fields.tsx";
import { Notice } from "./states.tsx";

/** A warning that has to be acknowledged before its form can be submitted. Another warning needs another consent. */
export function useConsent(warning: string | null, label: string): { notice: VNode | null; isGiven: boolean } {
  const [accepted, setAccepted] = useState<string | null>(null);
  if (warning === null) return { notice: null, isGiven: true };
  const isGiven = accepted === warning;
  const notice = (
    <Notice tone="warning">
      <p>{printable(warning)}</p>
      <Checkbox label={label} isChecked={isGiven} onChange={(isChecked) => setAccepted(isChecked ? warning : null)} />
    </Notice>
  );
  return { notice, isGiven };
}
