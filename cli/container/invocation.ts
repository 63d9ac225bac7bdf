/** The program that the container's arguments select, and the arguments of that program. */
export interface Invocation {
  readonly program: "cluster" | "cli" | "node";
  readonly args: readonly string[];
}

interface Lookups {
  isUpOption(flag: string): boolean;
  /** Whether Node would find a script with this name. */
  isScript(name: string): boolean;
}

/** Node was the entry point of 0.1.0 and 0.2.0, so all arguments that Node accepts still go to Node. */
export function invocationOf(args: readonly string[], lookups: Lookups): Invocation {
  const [first, ...rest] = args;
  if (first === undefined) return { program: "cluster", args };
  if (first.startsWith("-")) {
    return { program: lookups.isUpOption(first.replace(/=.*/s, "")) ? "cluster" : "node", args };
  }
  if (!/^[a-z-]+$/.test(first) || first === "inspect" || lookups.isScript(first)) return { program: "node", args };
  if (first === "node") return { program: "node", args: rest };
  const words = first === "tidemark" ? rest : args;
  const isUp = words[0] === "up" && !words.includes("--help") && !words.includes("-h");
  return isUp ? { program: "cluster", args: words.slice(1) } : { program: "cli", args: words };
}
