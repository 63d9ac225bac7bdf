import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import path from "node:path";
import { parse } from "yaml";
import { builtByGo } from "../helm.ts";

/** The interpreter that Argo CD itself runs health checks by. */
const LUA_MODULE = "github.com/yuin/gopher-lua/cmd/glua@v1.1.1";
const file = path.resolve(import.meta.dirname, "..", "..", "examples", "argocd", "health.yaml");

type Said = Readonly<Record<string, readonly [status: "True" | "False", reason: string]>>;
const IN_FORCE: Said = { Reconciled: ["True", "InForce"], Stalled: ["False", "InForce"] };
const stalled = (reason: string): Said => ({ Reconciled: ["False", reason], Stalled: ["True", reason] });
const working = (reason: string): Said => ({ Reconciled: ["False", reason], Stalled: ["False", reason] });

/** What the operator says of an object of generation 2, and Argo CD's word for it. */
const cases: readonly { what: string; observed?: number; said?: Said; fields?: object; health: string }[] = [
  { what: "a Cluster that the operator has not observed", health: "Progressing" },
  { what: "an unobserved change", observed: 1, said: IN_FORCE, health: "Progressing" },
  { what: "an applied change", observed: 2, said: IN_FORCE, health: "Healthy" },
  { what: "a roll in progress", observed: 2, said: working("Rolling"), health: "Progressing" },
  { what: "a lost broker", observed: 2, said: working("BrokerUnreachable"), health: "Degraded" },
  { what: "a degraded broker", observed: 2, said: working("BrokerDemoted"), health: "Degraded" },
  { what: "a mistyped key", observed: 2, said: stalled("InvalidConfig"), health: "Degraded" },
  { what: "a conflict", observed: 2, said: stalled("ResourceConflict"), health: "Degraded" },
  {
    what: "a rename that waits for the prune",
    observed: 2,
    said: stalled("ResourceConflict"),
    fields: { takesOverFrom: "apps/old" },
    health: "Healthy",
  },
  {
    what: "a pause",
    observed: 2,
    said: { ...working("Paused"), ReconciliationPaused: ["True", "Annotated"] },
    health: "Suspended",
  },
];

/** A value as Lua writes it. */
function lua(value: unknown): string {
  if (Array.isArray(value)) return `{${value.map(lua).join(",")}}`;
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  return `{${Object.entries(value)
    .map(([key, part]) => `[${JSON.stringify(key)}]=${lua(part)}`)
    .join(",")}}`;
}

/** Runs the health checks of the example as Argo CD does. @returns what they get wrong. */
export function argocdHealthBreaks(): string[] {
  const interpreter = builtByGo("glua", LUA_MODULE);
  if (interpreter === null) throw new Error("Go is needed to build the interpreter that Argo CD has");
  const { data } = parse(readFileSync(file, "utf8")) as { data: Readonly<Record<string, string>> };
  return ["Cluster", "Topic", "User", "Schema"].flatMap((kind) => {
    const script = data[`resource.customizations.health.tidemark.dev_${kind}`] ?? "";
    return cases.flatMap(({ what, observed, said, fields, health }) => {
      const conditions = Object.entries(said ?? {}).map(([type, [status, reason]]) => {
        return { type, status, reason, message: "why" };
      });
      const status = observed === undefined ? {} : { status: { observedGeneration: observed, conditions, ...fields } };
      const object = lua({ metadata: { generation: 2 }, ...status });
      const program = `obj = ${object}; local h = (function() ${script}\nend)(); print(h.status)`;
      const found = execFileSync(interpreter, ["-e", program], { encoding: "utf8" }).trim();
      return found === health ? [] : [`${kind}, ${what}: ${found}, not ${health}`];
    });
  });
}
