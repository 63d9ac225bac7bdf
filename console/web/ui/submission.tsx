/* The request of a FormDialog, and what the dialog shows if it fails or its outcome is unknown. */
import type { ComponentChildren, VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { printable } from "#base/printable.ts";
import { capitalized } from "../../api/format.ts";
import type { Problem } from "../../api/problem.ts";
import { lostChange, problemOf } from "../lib/server.ts";
import { useAction } from "../lib/use-call.ts";
import { Button } from "./button.tsx";
import { Checkbox } from "./fields.tsx";
import { Notice, ProblemNotice } from "./states.tsx";
import { showProblem } from "./toast-store.ts";

/** A change that may have been applied. Its page opens in another tab, so that the dialog keeps its input. */
function UnknownOutcome({ problem, children }: { problem: Problem; children: ComponentChildren }): VNode {
  const { message, page } = problem;
  return (
    <div role="alert">
      <Notice tone="warning">
        <p>{printable(capitalized(message))}</p>
        <p>
          The change may have been applied, or may still be.{" "}
          {page !== undefined && (
            <a href={page.href} target="_blank" rel="noopener">
              {page.label} in a new tab
            </a>
          )}
        </p>
        <div>{children}</div>
      </Notice>
    </div>
  );
}

interface Submission {
  readonly submit: () => void;
  readonly isWaiting: boolean;
  /** True while submitting could repeat a change. */
  readonly isBlocked: boolean;
  readonly problem: Problem | null;
  readonly notice: VNode | null;
}

export function useSubmission(onSubmit: () => Promise<unknown>): Submission {
  const { run, isBusy, problem } = useAction();
  const [accepted, setAccepted] = useState<Problem | null>(null);
  const isOpen = useRef(true);
  useLayoutEffect(
    () => () => {
      isOpen.current = false;
      lostChange.peek()?.abandon();
    },
    [],
  );
  const work = async (): Promise<void> => {
    // The browser's Back button can remove a dialog whose request is still running.
    const stop = lostChange.subscribe((change) => {
      if (!isOpen.current) change?.abandon();
    });
    try {
      await onSubmit();
    } catch (error) {
      if (!isOpen.current && problemOf(error).kind === "unknown-outcome") showProblem(problemOf(error));
      throw error;
    } finally {
      stop();
    }
  };
  const lost = isBusy ? lostChange.value : null;
  const state = { submit: () => run(work), isWaiting: isBusy && lost === null, isBlocked: isBusy, problem };
  if (lost !== null) {
    const check = <Button onClick={lost.check}>Check the outcome</Button>;
    return { ...state, problem: lost.problem, notice: <UnknownOutcome problem={lost.problem}>{check}</UnknownOutcome> };
  }
  if (problem?.kind !== "unknown-outcome") return { ...state, notice: problem && <ProblemNotice problem={problem} /> };
  const notice = (
    <UnknownOutcome problem={problem}>
      <Checkbox
        label="Allow sending the request again"
        isChecked={accepted === problem}
        onChange={(isChecked) => setAccepted(isChecked ? problem : null)}
      />
    </UnknownOutcome>
  );
  return { ...state, isBlocked: accepted !== problem, notice };
}
