import type { Command } from "commander";
import { commandAt, leafCommands, rootOf } from "./command-tree.ts";

/** Each example appears in the help of the command that it runs. Every command needs one. */
export const EXAMPLES: readonly string[] = [
  "tidemark up",
  "tidemark up --brokers 1 --schemas --data dev",
  "tidemark up -f cluster.yaml",
  "tidemark status",
  "tidemark status --cluster kafka/events",
  "echo hello | tidemark produce orders",
  "tidemark produce orders orders.txt --key-separator :",
  "tidemark produce orders orders.jsonl --value-schema latest",
  "tidemark consume orders --from-time -15m --format key-value",
  "tidemark consume orders --filter 'value.total > 100' --max 10",
  "tidemark consume orders --group billing",
  "tidemark records copy orders-dlq orders --partitioner java --dry-run",
  "tidemark records delete orders --until-time -7d --dry-run",
  "tidemark topics list",
  "tidemark topics show orders",
  "tidemark topics create orders --partitions 6 --config retention.ms=86400000",
  "tidemark topics grow orders --partitions 12",
  "tidemark topics delete orders",
  "tidemark topics skip-damaged orders --partition 0 --dry-run",
  "tidemark topics skip-store-check orders --dry-run",
  "tidemark configs show --topic orders",
  "tidemark configs show --broker 0 --all",
  "tidemark configs set --topic orders retention.ms=604800000",
  "tidemark configs unset --topic orders retention.ms",
  "tidemark groups list",
  "tidemark groups show billing",
  "tidemark groups reset billing --topic orders --to -1d --dry-run",
  "tidemark groups delete billing",
  "tidemark transactions list --open",
  "tidemark transactions show checkout-1",
  "tidemark transactions hanging --topic orders",
  "tidemark transactions abort checkout-1",
  "tidemark set-aside list",
  "tidemark set-aside export orders --partition 0 > lost.jsonl",
  "tidemark set-aside release orders --partition 0 --all",
  "tidemark reassign plan --remove-broker 3 --file plan.json",
  "tidemark reassign start plan.json --throttle 20000000",
  "tidemark reassign start --topic orders --partition 0 --replicas 1,2,3",
  "tidemark reassign status --watch",
  "tidemark reassign cancel plan.json",
  "tidemark reassign elect --topic orders",
  "tidemark brokers demote 2",
  "tidemark brokers reinstate 2",
  "tidemark users list",
  "tidemark users create alice",
  "tidemark users renew alice --password-file password.txt",
  "tidemark users delete alice",
  "tidemark acls list",
  "tidemark acls add alice read --topic orders",
  "tidemark acls add alice read --group billing- --prefix",
  "tidemark acls remove alice read --topic orders",
  "tidemark quotas list",
  "tidemark quotas set --user alice producer_byte_rate=1000000",
  "tidemark quotas remove --user alice",
  "tidemark schemas list",
  "tidemark schemas list --url http://localhost:8081",
  "tidemark schemas show orders-value 2 --schema-only",
  "tidemark schemas register orders-value order.avsc",
  "tidemark schemas check orders-value order.avsc",
  "tidemark schemas compatibility orders-value --set FULL",
  "tidemark schemas delete orders-value 1",
  "tidemark schemas copy --from http://localhost:8081",
  "tidemark schemas usage --limit 10",
  "tidemark schemas reset-settings orders-value",
  "tidemark schemas delete-context .staging",
  "tidemark schemas accept-loss",
  "tidemark backup list",
  "tidemark backup list --store s3://my-bucket/tidemark",
  "tidemark backup verify --time -1h",
  "tidemark backup accept-store",
  "tidemark backup pin before-upgrade",
  "tidemark backup unpin before-upgrade",
  "tidemark backup remove --pin before-upgrade --dry-run",
  "tidemark backup restore-topic orders --time -2h --as orders-restored",
  "tidemark backup resume-retention orders-restored --dry-run",
  "tidemark mirror check --from kafka-1:9092",
  "tidemark mirror run --from kafka-1:9092 --topics 'orders*'",
  "tidemark mirror status --watch",
  "tidemark mirror wait-group billing --from kafka-1:9092",
  "tidemark mirror return-group billing --from kafka-1:9092",
  "tidemark mirror verify --from kafka-1:9092 --topics 'orders*'",
  "tidemark mirror promote orders",
  "tidemark store check s3://my-bucket/tidemark",
  "tidemark perf --rate 2500 --partitions 12 --duration 2m",
  "tidemark port-forward --cluster kafka/events",
  "tidemark console --bootstrap kafka-1:9092 --read-only",
  "tidemark verify tidemark-data",
  "tidemark health",
  "tidemark profiles list",
  "tidemark profiles set prod --cluster kafka/events --context prod",
  "tidemark profiles set dev --bootstrap kafka-1:9093 --command-config dev.properties",
  "tidemark profiles delete dev",
  'eval "$(tidemark completion bash)"  # in ~/.bashrc',
  "source <(tidemark completion zsh)  # in ~/.zshrc, after compinit",
  "tidemark completion fish | source  # in config.fish",
];

/** The help of a command group has one example for each of its first commands. */
const GROUP_EXAMPLES_MAX = 4;

/** The arguments of `tidemark` in an example. A command ends at a pipe, a redirection or a parenthesis. */
export function argumentsIn(example: string): string[] {
  const [line = ""] = /(?<=\btidemark )(?:'[^']*'|[^|>)])+/.exec(example) ?? [];
  return (line.match(/'[^']*'|\S+/g) ?? []).map((word) => word.replaceAll("'", ""));
}

export function examplesOf(command: Command): string[] {
  const root = rootOf(command);
  const ofLeaf = (leaf: Command): string[] => EXAMPLES.filter((one) => commandAt(root, argumentsIn(one)) === leaf);
  if (command.commands.length === 0) return ofLeaf(command);
  const firstCommands = leafCommands(command).slice(0, GROUP_EXAMPLES_MAX);
  return firstCommands.flatMap((leaf) => ofLeaf(leaf).slice(0, 1));
}
