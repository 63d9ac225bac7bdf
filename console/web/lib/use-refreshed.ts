import { useEffect, useState } from "preact/hooks";
import type { CallName, InputOf, OutputOf } from "../../api/api.ts";
import { type Loadable, useCall } from "./use-call.ts";

/** Like `useCall` with `refreshMs`, but does not repeat a denied request: brokers log every denial. */
export function useRefreshed<N extends CallName>(name: N, input: InputOf<N>, refreshMs: number): Loadable<OutputOf<N>> {
  const [isPaused, setPaused] = useState(false);
  const result = useCall(name, input, isPaused ? {} : { refreshMs });
  const isDenied = result.problem?.kind === "denied";
  useEffect(() => setPaused(isDenied), [isDenied]);
  return isDenied ? { ...result, data: null } : result;
}
