import { Command } from "commander";
import {
  clusterOption,
  contextOption,
  integerIn,
  kubeconfigOption,
  profileOption,
} from "../terminal/command-options.ts";

/** Not 9092: a program that expects a local cluster there must not write to a remote one by accident. */
const PORT_DEFAULT = 19_092;

export function portForwardCommand(): Command {
  return new Command("port-forward")
    .summary("let Kafka clients on this machine use a Cluster on Kubernetes")
    .description(
      "Forwards connections from 127.0.0.1 to the brokers through the API server until ctrl-C, and prints the " +
        "client settings. Clients connect without TLS, and authenticate with SASL. The settings with a password " +
        "are in private files for Java and kcat, which are removed at exit.",
    )
    .addOption(clusterOption())
    .option(
      "--port <port>",
      "listen for bootstrap connections on this port, and for each broker on a following one; 0 picks free ports",
      integerIn(0, 65_535),
      PORT_DEFAULT,
    )
    .option(
      "--listener <name>",
      "forward to this listener (default: the first internal one that does not require client certificates)",
    )
    .option(
      "--user <name>",
      "write the credentials of this User to the client files: NAMESPACE/NAME, or NAME in the Cluster's namespace " +
        "(default: the admin user, unless --command-config is given)",
    )
    .option("--no-user", "read no Secret, and write no client files")
    .option(
      "--command-config <file>",
      "verify the brokers with the truststore of this client properties file (default: the ConfigMap NAME-ca)",
    )
    .addOption(kubeconfigOption())
    .addOption(contextOption())
    .addOption(profileOption())
    .action(async (options, command: Command) => {
      // Commander would check a mandatory option before a profile can set it.
      if (options.cluster === undefined) command.error("specify a Cluster on Kubernetes with --cluster or --profile");
      await (await import("./port-forward.ts")).portForward(options);
    });
}
