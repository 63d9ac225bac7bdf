import { shellWord } from "#base/shell-command.ts";
import type { TopicResource } from "../../operator/specs/custom-resources.ts";
import { ifKnown } from "./check.ts";
import { manual, type Step } from "./fix.ts";
import type { ResourceFacts } from "./kubernetes-facts.ts";
import { configsSet, type SetTopicConfig, stepForSome } from "./topic-steps.ts";

/* The steps that change a Cluster, its Topics or the chart's values, with their commands. */

const MANIFEST_NOTE = "Make each change in your manifests too: otherwise the next apply or GitOps sync can revert it.";
/** Flux reverts an upgrade that it has not made. */
const FLUX_LABEL = "helm.toolkit.fluxcd.io/name";

const commandOf = (...words: readonly string[]): string => words.map(shellWord).join(" ");

/** A `kubectl` command on the Cluster. */
export function onCluster({ cluster: { metadata } }: ResourceFacts, verb: string, ...args: readonly string[]): string {
  return commandOf("kubectl", "-n", metadata.namespace ?? "", verb, `tmc/${metadata.name}`, ...args);
}

const mergeArguments = (spec: object): string[] => ["--type=merge", "-p", JSON.stringify({ spec })];

export const changeStep = (text: string, ...commands: readonly string[]): Step => ({
  text,
  commands,
  note: MANIFEST_NOTE,
});

/** `spec` must have no list, which a merge patch would replace as a whole. Null removes a field. */
export const patchCluster = (facts: ResourceFacts, text: string, spec: object): Step =>
  changeStep(text, onCluster(facts, "patch", ...mergeArguments(spec)));

/** For a step that starts a roll or moves replicas, so that the next step does not overlap with it. */
export const awaited = (facts: ResourceFacts, step: Step): Step => ({
  ...step,
  commands: [...step.commands, onCluster(facts, "wait", "--for=condition=Reconciled", "--timeout=1h")],
});

export function patchTopic({ metadata }: TopicResource, spec: object): string {
  return commandOf("kubectl", "-n", metadata.namespace ?? "", "patch", `tmt/${metadata.name}`, ...mergeArguments(spec));
}

export const topicsStep = (text: string, commands: readonly string[]): Step => ({
  ...stepForSome(text, commands),
  note: MANIFEST_NOTE,
});

/** The operator reverts `tidemark configs set` on a key that a Topic manages. */
export const topicConfigOn =
  (facts: ResourceFacts): SetTopicConfig =>
  (text, topics, { key, value }) => {
    const resources = ifKnown(facts.topicResources);
    if (resources === undefined) return manual(`${text} If a topic has a Topic, set the key in its spec.config.`);
    const managing = resources.filter(({ spec }) => !spec.unmanagedConfig?.includes(key));
    const byTopic = Map.groupBy(managing, ({ metadata, spec }) => spec.topicName ?? metadata.name);
    const commands = topics.flatMap(
      ({ name }) =>
        byTopic.get(name)?.map((one) => patchTopic(one, { config: { [key]: value } })) ??
        configsSet(name, { key, value }),
    );
    return topicsStep(text, commands);
  };

/**
 * Sets chart values, given as KEY=VALUE. The command names the archive of the installed version, because Helm does not
 * record where a chart came from, and ignores `--version` for a directory, which may hold a newer chart.
 */
export function setChartValues(facts: ResourceFacts, text: string, ...values: readonly string[]): Step {
  const { namespace = "", labels = {}, annotations = {} } = ifKnown(facts.operator)?.metadata ?? {};
  const release = annotations["meta.helm.sh/release-name"];
  // A label cannot contain the + of a version.
  const version = /^tidemark-(.+)$/.exec(labels["helm.sh/chart"] ?? "")?.[1]?.replaceAll("_", "+");
  if (release === undefined || version === undefined || FLUX_LABEL in labels) return manual(text);
  const archive = `./tidemark-${version}.tgz`;
  const options = ["-n", namespace, "--reuse-values", "--wait", "--set", values.join()];
  return {
    text,
    commands: [commandOf("helm", "upgrade", release, archive, ...options)],
    note:
      `The helm commands need the installed chart as ${archive}: run \`helm package charts/tidemark\` in a checkout ` +
      `of that version, or download that version with \`helm pull\`. Add the values to your values file too.`,
  };
}

const PERMISSIONS = {
  nodes: { text: "get nodes", needs: ["get nodes"] },
  lostVolumes: {
    text: "get and list nodes, and get PersistentVolumes",
    needs: ["get nodes", "list nodes", "get persistentvolumes"],
  },
} as const;

/** The step that gives the operator the permissions of a chart value; none if it is known to have them. */
export function permissionSteps(facts: ResourceFacts, value: keyof typeof PERMISSIONS): Step[] {
  const { text, needs } = PERMISSIONS[value];
  const granted = ifKnown(facts.operatorPermissions);
  if (granted === null) {
    return [manual(`Allow the operator's ServiceAccount to ${text}: with rbac.create: false, rbac.${value} does not.`)];
  }
  if (needs.every((need) => granted?.includes(need))) return [];
  const step = `Set the chart value rbac.${value}: true, which lets the operator ${text}.`;
  return [setChartValues(facts, step, `rbac.${value}=true`)];
}
