import "./code.css";
import { Check, Copy } from "lucide-preact";
import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";
import { printableLines } from "#base/printable.ts";
import { Button } from "./button.tsx";
import { showProblem } from "./toast-store.ts";

async function copy(text: string): Promise<void> {
  if (isSecureContext) return navigator.clipboard.writeText(text);
  // A page that was loaded over plain HTTP has no Clipboard API.
  const fill = (event: ClipboardEvent): void => {
    event.clipboardData?.setData("text/plain", text);
    event.preventDefault();
  };
  document.addEventListener("copy", fill);
  const isCopied = document.execCommand("copy");
  document.removeEventListener("copy", fill);
  if (!isCopied) throw new Error("not copied");
}

/** An icon button, or a button with `children` as its text. */
export function CopyButton({ text, label, children }: { text: string; label: string; children?: string }): VNode {
  const [isCopied, setCopied] = useState(false);
  useEffect(() => {
    if (!isCopied) return undefined;
    const timer = setTimeout(() => setCopied(false), 1500);
    return () => clearTimeout(timer);
  }, [isCopied]);
  const click = (): void =>
    void copy(text).then(
      () => setCopied(true),
      () => showProblem({ kind: "denied", message: "the browser denied access to the clipboard; select the text" }),
    );
  return (
    <Button
      kind={children === undefined ? "quiet" : "plain"}
      icon={isCopied ? Check : Copy}
      label={isCopied ? `${label}: copied` : label}
      onClick={click}
    >
      {children}
    </Button>
  );
}

/** Text to copy, such as YAML or a command. `what` completes "Copy …". */
export function CodeBlock({ text, what }: { text: string; what: string }): VNode {
  return (
    <div class="code-block">
      <pre>{printableLines(text)}</pre>
      <CopyButton text={text} label={`Copy ${what}`} />
    </div>
  );
}

/** The command that does what a form does. */
export function EquivalentCommand({ command }: { command: string }): VNode {
  return (
    <div class="equivalent-command">
      <span>Equivalent command</span>
      <CodeBlock text={command} what="command" />
    </div>
  );
}
