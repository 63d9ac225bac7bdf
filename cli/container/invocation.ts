/** The program that the container's arguments select, and the arguments of that program. */
export interface Invocation {
  readonly program: "cluster" | "cli" | "node" | "shell";
  readonly args: readonly string[];
}

interface Lookups {
  isUpOption(flag: string): Promise<boolean>;
  /** Whether Node would find a script with this name. */
  isScript(name: string): boolean;
}

/** The commands that Compose files give to Kafka's images. */
const SHELL_COMMAND = /(^|[/.])(ba)?sh$|^\/etc\/(kafka|confluent)\/docker\//;

/** Node was the entry point of 0.1.0 and 0.2.0, so all arguments that Node accepts still go to Node. */
export async function invocationOf(args: readonly string[], lookups: Lookups): Promise<Invocation> {
  const [first, ...rest] = args;
  if (first === undefined) return { program: "cluster", args };
  if (first.startsWith("-")) {
    return { program: (await lookups.isUpOption(first.replace(/=.*/s, ""))) ? "cluster" : "node", args };
  }
  if (SHELL_COMMAND.test(first)) return { program: "shell", args };
  if (!/^[a-z-]+$/.test(first) || first === "inspect" || lookups.isScript(first)) return { program: "node", args };
  if (first === "node") return { program: "node", args: rest };
  const words = first === "tidemark" ? rest : args;
  const isUp = words[0] === "up" && !words.includes("--help") && !words.includes("-h");
  return isUp ? { program: "cluster", args: words.slice(1) } : { program: "cli", args: words };
}
