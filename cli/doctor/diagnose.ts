import type { ClientOptions } from "../client/broker-access.ts";
import { resultsOf } from "./check.ts";
import { KUBERNETES_CHECKS } from "./kubernetes-checks.ts";
import { readKubernetesFacts } from "./kubernetes-facts.ts";
import { LOCAL_CHECKS } from "./local-checks.ts";
import { readLocalFacts } from "./local-facts.ts";
import { type Report, reportOf } from "./report.ts";
import type { Target } from "./target.ts";

/**
 * Runs every check that applies to the target. Requests without a response may still be pending afterwards.
 * @throws TidemarkError if a local cluster is not running, the Cluster is unreadable, or `--command-config` is invalid.
 */
export async function diagnose(target: Target, options: ClientOptions): Promise<Report> {
  if (target.kind === "local") return reportOf(target.data, resultsOf(LOCAL_CHECKS, await readLocalFacts(options)));
  const found = await target.found;
  const { namespace, name } = found.place;
  return reportOf(`${namespace}/${name}`, resultsOf(KUBERNETES_CHECKS, await readKubernetesFacts(found, options)));
}
