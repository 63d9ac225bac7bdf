import { type Command, Option } from "commander";
import { registryOptions } from "../client/registry-options.ts";
import { clientCommand, integerIn } from "../terminal/command-options.ts";

export function consoleCommand(): Command {
  const command = clientCommand("console", "serve the web console for a cluster")
    .description(
      "Serves the web console on 127.0.0.1 until ctrl-C, and prints an address that logs one browser in.\n" +
        "The console uses this command's credentials, and works with any Kafka cluster.",
    )
    .option(
      "--port <port>",
      "listen on this port; 0 picks a free port (default: the first free port from 9080)",
      integerIn(0, 65_535),
    )
    .option("--read-only", "reject every change to the cluster")
    .option("--fetch-rate <MB/s>", "fetch records at this rate at most (default: 50)", integerIn(1, 100_000));
  for (const option of registryOptions()) command.addOption(option);
  const names = command.options.map((option) => option.attributeName());
  return command
    .addOption(
      new Option(
        "--new-address",
        "print a new address for the running console of --data or --port, and exit",
      ).conflicts(names.filter((name) => name !== "data" && name !== "port")),
    )
    .action(async (options) => {
      if (options.newAddress === true) await (await import("./new-address.ts")).printNewAddress(options);
      else await (await import("./console.ts")).serveConsole(options);
    });
}
