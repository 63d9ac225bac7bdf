import { useEffect, useRef, useState } from "preact/hooks";
import type { CallName, InputOf, OutputOf } from "../../api/api.ts";
import type { Problem } from "../../api/problem.ts";
import { call, problemOf } from "./server.ts";

export interface Loadable<T> {
  /** Null until the first response. A refresh keeps the previous data, unless it is denied. */
  readonly data: T | null;
  readonly problem: Problem | null;
  readonly reload: () => void;
}

interface CallOptions {
  /** Repeats the request this long after each response, while the tab is visible, until it is denied. */
  readonly refreshMs?: number;
  /** Keeps the data of the previous input until the next response. */
  readonly keepsData?: boolean;
}

/** Requests data for a component, again whenever `input` changes by value. A null input requests nothing. */
export function useCall<N extends CallName>(
  name: N,
  input: InputOf<N> | null,
  { refreshMs, keepsData = false }: CallOptions = {},
): Loadable<OutputOf<N>> {
  const key = `${name} ${JSON.stringify(input)}`;
  const [result, setResult] = useState({ key, data: null as OutputOf<N> | null, problem: null as Problem | null });
  const [reloads, setReloads] = useState(0);
  useEffect(() => {
    if (input === null) return undefined;
    const controller = new AbortController();
    const { signal } = controller;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const load = async (): Promise<void> => {
      try {
        setResult({ key, data: await call(name, input, signal), problem: null });
      } catch (error) {
        if (signal.aborted) return;
        const problem = problemOf(error);
        const isDenied = problem.kind === "denied";
        setResult((last) => ({ key, data: (last.key === key || keepsData) && !isDenied ? last.data : null, problem }));
        // Brokers log every denial.
        if (isDenied) return;
      }
      if (refreshMs !== undefined && !signal.aborted) timer = setTimeout(loadWhenVisible, refreshMs);
    };
    const loadWhenVisible = (): void => {
      if (document.hidden) document.addEventListener("visibilitychange", loadWhenVisible, { once: true, signal });
      else void load();
    };
    void load();
    return () => {
      controller.abort();
      clearTimeout(timer);
    };
  }, [key, reloads, refreshMs]);
  const isCurrent = result.key === key;
  return {
    data: isCurrent || keepsData ? result.data : null,
    problem: isCurrent ? result.problem : null,
    reload: () => {
      setResult((last) => ({ ...last, problem: null }));
      setReloads((count) => count + 1);
    },
  };
}

export interface Action {
  /** Runs `work`, unless earlier work is still running. A failure ends up in `problem`. */
  readonly run: (work: () => Promise<unknown>) => void;
  readonly isBusy: boolean;
  readonly problem: Problem | null;
}

/** The state of a change that a button starts. FormDialog has its own. */
export function useAction(): Action {
  const [state, setState] = useState({ isBusy: false, problem: null as Problem | null });
  const isRunning = useRef(false);
  const run = async (work: () => Promise<unknown>): Promise<void> => {
    if (isRunning.current) return;
    isRunning.current = true;
    setState({ isBusy: true, problem: null });
    try {
      await work();
      setState({ isBusy: false, problem: null });
    } catch (error) {
      setState({ isBusy: false, problem: problemOf(error) });
    } finally {
      isRunning.current = false;
    }
  };
  return { ...state, run: (work) => void run(work) };
}
