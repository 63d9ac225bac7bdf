import { until } from "#testing/until.ts";
import type { ApiServer } from "../harness/kubernetes/api-server.ts";
import { cluster, type Kind, schema as schemaSpec, topic, type Value } from "../harness/kubernetes/case.ts";
import { pathOf, replaceSchema, schemaOf } from "../harness/kubernetes/installed.ts";
import { objectOf } from "./judge.ts";

type Node = Readonly<Record<string, unknown>>;
type Steps = readonly string[];

interface Found {
  readonly path: string;
  readonly rule: string;
  readonly message: string;
  /** Where its node is in the schema, and which of the node's rules it is. */
  readonly steps: Steps;
  readonly index: number;
}

/** Every rule in a schema. */
function* rulesIn(node: Node, path: string, steps: Steps): Generator<Found> {
  const own = (node["x-kubernetes-validations"] ?? []) as { rule: string; message: string }[];
  for (const [index, { rule, message }] of own.entries()) yield { path, rule, message, steps, index };
  for (const [key, part] of Object.entries((node["properties"] ?? {}) as Record<string, Node>)) {
    yield* rulesIn(part, path === "" ? key : `${path}.${key}`, [...steps, "properties", key]);
  }
  for (const word of ["items", "additionalProperties"]) {
    if (node[word] !== undefined) yield* rulesIn(node[word] as Node, path, [...steps, word]);
  }
}

function without(node: Node, [step, ...rest]: Steps, index: number): Node {
  if (step !== undefined) return { ...node, [step]: without(node[step] as Node, rest, index) };
  const rules = node["x-kubernetes-validations"] as readonly unknown[];
  return { ...node, "x-kubernetes-validations": rules.filter((_, at) => at !== index) };
}

/** A case that may notice that a rule is gone. */
export interface Notice {
  readonly kind: Kind;
  /** The field that it is about; "" = any. */
  readonly about: string;
  /** A part of the error that the case expects. */
  readonly refused?: string;
  judge(): Promise<string | null>;
}

const touches = (a: string, b: string): boolean => a.startsWith(b) || b.startsWith(a);

/** Rules that no common case is about. They are taken away together, since a schema counts only after a second. */
function apart(rules: Iterable<Found>): Found[][] {
  const groups: Found[][] = [];
  for (const found of rules) {
    const group = groups.find((others) => !others.some(({ path }) => touches(path, found.path)));
    if (group === undefined) groups.push([found]);
    else group.push(found);
  }
  return groups;
}

/** The cases that may notice the rule's absence, the likeliest first: the search ends at the first that fails. */
function candidates(notices: readonly Notice[], { path, message }: Found): Notice[] {
  const rankOf = ({ about, refused }: Notice): number => {
    if (refused === undefined) return 3;
    if (about === "") return message.includes(refused) || refused.includes(message) ? 0 : 2;
    return about === path || about.slice(0, about.lastIndexOf(".")) === path ? 1 : 3;
  };
  return notices.filter(({ about }) => touches(about, path)).sort((a, b) => rankOf(a) - rankOf(b));
}

/** For every rule of a kind: it is taken away, and then some case must fail, or the rule or a case is one too many. */
export function ruleRemovals(server: ApiServer, kind: Kind, notices: readonly Notice[]) {
  const schema = schemaOf(kind) as Node;
  return apart(rulesIn(schema, "", [])).flatMap((group, number) => {
    const mark = `mark${number}`;
    const rest = group.reduce((node, { steps, index }) => without(node, steps, index), schema);
    return group.map((found, place) => ({
      says: `${kind} ${found.path} without ${found.rule}`,
      async judge(): Promise<string | null> {
        if (place === 0) {
          await replaceSchema(server, kind, marked(rest, mark));
          await until(`${kind} has ${mark}`, () => knows(server, kind, mark));
        }
        for (const { kind: of, judge } of candidates(notices, found)) {
          if (of === kind && (await judge()) !== null) return null;
        }
        return "no case fails";
      },
    }));
  });
}

/** Whether a schema with this field is in force: a new one counts a little after it is written. */
async function knows(server: ApiServer, kind: Kind, mark: string): Promise<boolean> {
  const spec = kind === "Cluster" ? cluster() : kind === "Schema" ? schemaSpec() : topic();
  const target = `${pathOf(kind)}?dryRun=All&fieldValidation=Strict`;
  const { status } = await server.call({
    method: "POST",
    path: target,
    body: { ...objectOf(kind, "a", spec), [mark]: true },
  });
  return status === 201;
}

/** A field of its own tells when a schema has come into force. */
function marked(schema: Node, mark: string): Node {
  return { ...schema, properties: { ...(schema["properties"] as Value), [mark]: { type: "boolean" } } };
}
