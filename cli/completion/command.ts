import { Argument, Command } from "commander";
import { endWithReader } from "../terminal/exit.ts";

const generators = {
  bash: async () => (await import("./bash.ts")).bashScript,
  zsh: async () => (await import("./zsh.ts")).zshScript,
  fish: async () => (await import("./fish.ts")).fishScript,
};

export const completionCommand = (root: Command): Command =>
  new Command("completion")
    .summary("print a completion script for bash, zsh or fish")
    .addArgument(new Argument("<shell>", "name of the shell").choices(Object.keys(generators)))
    .description("Add the example for your shell to its startup file.")
    .action(async (shell: keyof typeof generators) => {
      endWithReader();
      const generate = await generators[shell]();
      process.stdout.write(generate(root));
    });
