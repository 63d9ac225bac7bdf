import { saveFailureLogs } from "./failure-logs.ts";
import { connect, install } from "./installation.ts";
import type { Kube } from "./kube.ts";
import { exitWithCaller } from "./scenario-container.ts";
import { loadScenarios } from "./scenario-list.ts";
import { CHART_VALUES } from "./version-changes.ts";

/*
 * Installs the chart and runs the scenarios, in the container that main.ts starts. It prints one line per scenario, and
 * exits with 1 if one fails.
 *   run-scenarios.ts KUBECONFIG IMAGE_TAG [core | NUMBER…]
 */

const say = (line: string): void => void process.stdout.write(`${line}\n`);
const wordsOf = (error: unknown): string => {
  if (!Error.isError(error)) return String(error);
  return error.message.split("\n")[0] ?? "";
};

const counts = { passed: 0, failed: 0 };

async function report(kube: Kube, id: string, step: { name: string; act(): Promise<string> }): Promise<boolean> {
  const started = new Date();
  const seconds = (): string => `[${((Date.now() - started.getTime()) / 1000).toFixed(0)} s]`;
  try {
    say(`ok      ${step.name}: ${await step.act()} ${seconds()}`);
    counts.passed++;
    return true;
  } catch (error) {
    say(`FAILED  ${step.name}: ${wordsOf(error)} ${seconds()}`);
    if (process.env["DEBUG"] !== undefined && Error.isError(error)) say(error.stack ?? "");
    say(`        logs are in ${await saveFailureLogs(kube, { id, error, started })}`);
    counts.failed++;
    return false;
  }
}

async function main([kubeconfigFile = "", tag = "", ...numbers]: readonly string[]): Promise<void> {
  exitWithCaller();
  const scenarios = await loadScenarios(numbers);
  const connection = await connect(kubeconfigFile);
  const { context } = connection;
  const { kube } = context;
  const prepare = async (): Promise<string> => {
    await install(context, [`image.tag=${tag}`, ...CHART_VALUES]);
    return `the chart's operator serves a Cluster of three brokers`;
  };
  if (await report(kube, "install", { name: "helm install", act: prepare })) {
    for (const [number, { name, run }] of scenarios) {
      await report(kube, number, { name: `${number} ${name}`, act: () => run(context) });
    }
    await report(kube, "read-back", { name: "everything read back", act: () => context.checkEverything() });
  }
  await connection.stop();
}

try {
  await main(process.argv.slice(2));
} catch (error) {
  counts.failed++;
  process.stderr.write(`e2e: ${wordsOf(error)}\n`);
}
say(`e2e-kubernetes: ${counts.passed} passed, ${counts.failed} failed`);
process.exit(counts.failed === 0 && counts.passed > 0 ? 0 : 1);
