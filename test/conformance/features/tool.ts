import { Program, run } from "../../harness/program.ts";
import type { Bench } from "./feature.ts";

const LIMIT_MS = 240_000;
export const TOOLS = "org.apache.kafka.tools";

/** Where the cluster is, and who asks: the one whose settings stand in a file. Without one nobody has to log in. */
const at = ({ cluster }: Bench, properties: string | undefined): string[] => [
  "--bootstrap-server",
  cluster.bootstrap,
  ...(properties === undefined ? [] : ["--command-config", properties]),
];

type Tool = (bench: Bench, name: string, ...args: readonly string[]) => Promise<string>;

/** Kafka's command with the settings of a file, to its good end; answers what it printed. */
export const toolWith =
  (properties: string | undefined): Tool =>
  async (bench, name, ...args) =>
    (await run(bench.command, [name, ...at(bench, properties), ...args], LIMIT_MS)).out;

/** The same, asked by the administrator. */
export const tool: Tool = (bench, ...args) => toolWith(bench.logins?.admin.properties)(bench, ...args);

/** The same, asked by the user. */
export const toolOfUser: Tool = (bench, ...args) => toolWith(bench.logins?.user.properties)(bench, ...args);

/** `kafka-console-producer`, with these lines as its whole input. */
export function writeLines(bench: Bench, lines: readonly string[], properties: string | undefined): Program {
  const args = [`${TOOLS}.ConsoleProducer`, ...at(bench, properties), "--topic", bench.topic];
  const producer = new Program(bench.command, args, LIMIT_MS);
  producer.write(`${lines.join("\n")}\n`);
  producer.endInput();
  return producer;
}

/** Throws what was printed when it does not say what it must. */
export function mustSay(out: string, pattern: RegExp): void {
  if (!pattern.test(out)) throw new Error(`${pattern} is not in: ${out}`);
}
