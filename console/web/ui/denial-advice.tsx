import type { VNode } from "preact";
import { printable } from "#base/printable.ts";
import type { DenialAdvice as Advice } from "#contract/denial-advice.ts";
import { capitalized } from "../../api/format.ts";
import { CodeBlock } from "./code.tsx";

/** Renders the response to `access.explainDenial`; nothing while there is none. */
export function DenialAdvice({ advice }: { advice: Advice | null }): VNode | null {
  if (advice === null) return null;
  const { text, command } = advice;
  return (
    <>
      <p>{printable(capitalized(text)) + (command === null ? "." : ":")}</p>
      {command !== null && <CodeBlock text={command} what="command" />}
    </>
  );
}
