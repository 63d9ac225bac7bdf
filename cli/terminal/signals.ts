import { INTERRUPTED } from "./exit.ts";

export const STOP_SIGNALS = ["SIGINT", "SIGTERM"] as const;
/** One ctrl-C can arrive twice: from the terminal, and from a launcher such as npx that forwards signals. */
const REPEATED_SIGNAL_MS = 1000;

type SignalListener = (signal: NodeJS.Signals) => void;

interface SignalHandlers {
  readonly onFirst: SignalListener;
  /** For a user who does not want to wait. By default the process exits with 130. */
  readonly onAgain?: SignalListener;
}

/** Ignores the signals that closely follow the first. */
export function signalListener(
  { onFirst, onAgain = () => process.exit(INTERRUPTED) }: SignalHandlers,
  nowMs = (): number => performance.now(),
): SignalListener {
  let firstAtMs: number | null = null;
  return (signal) => {
    if (firstAtMs === null) {
      firstAtMs = nowMs();
      onFirst(signal);
    } else if (nowMs() - firstAtMs >= REPEATED_SIGNAL_MS) {
      onAgain(signal);
    }
  };
}

/** Handles the signals with which a user stops a command. @returns a function that removes the handlers. */
export function onSignals(signals: readonly NodeJS.Signals[], handlers: SignalHandlers): () => void {
  const listener = signalListener(handlers);
  for (const signal of signals) process.on(signal, listener);
  return () => {
    for (const signal of signals) process.off(signal, listener);
  };
}
