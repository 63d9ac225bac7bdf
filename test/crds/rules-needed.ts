import type { ApiServer } from "./api-server.ts";
import { cluster, type Kind, topic, type Value } from "./case.ts";
import { pathOf, replaceSchema, schemaOf, until } from "./installed.ts";
import { objectOf } from "./judge.ts";

type Node = Readonly<Record<string, unknown>>;
type Steps = readonly string[];

interface Found {
  readonly path: string;
  readonly rule: string;
  /** Where its node is in the schema, and which of the node's rules it is. */
  readonly steps: Steps;
  readonly index: number;
}

/** Every rule in a schema. */
function* rulesIn(node: Node, path: string, steps: Steps): Generator<Found> {
  const own = (node["x-kubernetes-validations"] ?? []) as { rule: string }[];
  for (const [index, { rule }] of own.entries()) yield { path, rule, steps, index };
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

/** For every rule of a kind: it is taken away, and then some case must fail, or the rule or a case is one too many. */
export const ruleRemovals = (server: ApiServer, kind: Kind, notices: readonly Notice[]) =>
  apart(rulesIn(schemaOf(kind) as Node, "", [])).flatMap((group, number) => {
    const mark = `mark${number}`;
    const rest = group.reduce((node, { steps, index }) => without(node, steps, index), schemaOf(kind) as Node);
    return group.map(({ path, rule }, place) => ({
      says: `${kind} ${path} without ${rule}`,
      async judge(): Promise<string | null> {
        if (place === 0) {
          await replaceSchema(server, kind, marked(rest, mark));
          await until(`${kind} has ${mark}`, () => knows(server, kind, mark));
        }
        // The cases of the rule's own field are the likeliest to fail, which ends the search.
        const ordered = notices.toSorted((a, b) => Number(b.about === path) - Number(a.about === path));
        for (const { kind: of, about, judge } of ordered) {
          if (of === kind && touches(about, path) && (await judge()) !== null) return null;
        }
        return "no case fails";
      },
    }));
  });

/** Whether a schema with this field is in force: a new one counts a little after it is written. */
async function knows(server: ApiServer, kind: Kind, mark: string): Promise<boolean> {
  const spec = kind === "Cluster" ? cluster() : topic();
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
