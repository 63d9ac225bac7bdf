import { openObjectStore } from "#adapters/object-store/open-store.ts";
import { openPolicies } from "#adapters/object-store/policies/open-policies.ts";
import { TidemarkError } from "#base/errors.ts";
import { parseStoreOption } from "../local/store-option.ts";
import { INTERRUPTED, warn } from "../terminal/exit.ts";
import { onSignals, STOP_SIGNALS } from "../terminal/signals.ts";
import { type Output, print } from "../terminal/table.ts";
import { checkStore } from "./store-report.ts";

/** `tidemark store check`. */
export async function check(url: string, options: { output: Output; quick?: boolean }): Promise<void> {
  const settings = parseStoreOption(url, process.env, "store URL");
  const store = await openObjectStore(settings);
  const policies = settings.kind === "directory" ? undefined : await openPolicies(store, settings);
  const interruption = new AbortController();
  const interrupt = (): void => {
    warn("interrupted; deleting the temporary objects");
    interruption.abort();
  };
  onSignals(STOP_SIGNALS, { onFirst: interrupt });
  const { signal } = interruption;
  const run = { kind: settings.kind, isQuick: options.quick === true, signal, policies };
  const report = await checkStore(store, run).finally(() => store.close());
  const rows = report.checks.map(({ name, result, message }) => [name, result, message]);
  print(options.output, { json: report, rows: [["CHECK", "RESULT", "DETAILS"], ...rows] });
  const failure = report.checks.find(({ result }) => result === "failed");
  if (signal.aborted) process.exitCode = INTERRUPTED;
  else if (failure !== undefined) throw new TidemarkError("REFUSED", `${failure.name}: ${failure.message}`);
}
