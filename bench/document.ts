import { readFileSync } from "node:fs";
import path from "node:path";
import type { Context, Extent } from "./figures/context.ts";
import { describeMachine } from "./machine.ts";
import type { Held } from "./memory.ts";
import { plotsOf } from "./plots.ts";
import { type Row, tableOf } from "./report.ts";

const KAFKA_VERSION = /<kafka\.version>([^<]+)</.exec(
  readFileSync(path.join(import.meta.dirname, "kafka/pom.xml"), "utf8"),
)?.[1];

export const METHODS_HEADING = "## How it is measured";

/** Docs are written in whole paragraphs: the lines of a source file are joined. */
const paragraph = (...lines: string[]): string => lines.join(" ");

/** How each figure is measured, as far as no number of the run is in it. */
const notes: readonly string[] = [
  paragraph(
    "- Kafka's JVM gets faster for minutes. After short warm-ups the ratios per CPU-second are higher than against a",
    "Kafka that has run for long.",
  ),
  paragraph(
    "- Over many partitions: one topic and one producer, which fills a batch for each partition by turns; one run",
    "each, on brokers that are warm. Every partition has got a record before, so that the making of its files is",
    "left out.",
  ),
  paragraph(
    "- Many partitions: one broker alone, with topics of 100 partitions and a record of an idempotent producer in",
    "each. Tidemark runs as the bundle that npm and the image have, and its controller is left out; Kafka's is in",
    "its broker. Memory, open files and idle time are taken two minutes after the last record. A start lasts from",
    "the end of the old process until every partition tells its end offset, with the files in the page cache. Every",
    "partition gets a record before the stop and before the kill. The fetch is of a session with all partitions,",
    "one of which has a record to return.",
    "Each kind of request warms up for only 2 s, which leaves Kafka's JVM cold: look at growth, not at ratios.",
  ),
  paragraph(
    "- Many connections: the same lone broker. Each connection has made one request. Busy ones produce 2,000",
    "records of 100 B a second together, each in a request of its own. Where a process may not open 50,000 files,",
    "that row is scaled up from as many connections as it may have, and says so.",
  ),
  paragraph(
    "- `tidemark produce`: the packaged command reads a million lines of 100 B from a file, and its start counts.",
    "The topic holds as many records more afterwards.",
  ),
  paragraph(
    "- A record at a time: 1 KB with acks=all to the leader of one partition, each sent when the one before is",
    "acknowledged, by a client in Node that adds nothing of its own.",
  ),
  paragraph(
    "- One and two brokers: each leads a partition without followers, and has up to 1,000 requests of one connection",
    "waiting. The client shares their cores. What counts is how the log ends grow.",
  ),
  paragraph(
    "- The floor: three processes in C (`bench/floor.c`) that only receive, sum up, append, pass on and acknowledge.",
    "They and Tidemark get the same requests for one partition, over one connection of a client in Node, by turns.",
  ),
  paragraph(
    "- Over TLS: clients and brokers speak TLS 1.3 with P-256 certificates. Tidemark is started as",
    "`tidemark up --secure`, with logins. Each run is divided by the one in plaintext just before it. Idle",
    "connections have agreed on keys by X25519, as Java clients do. The processes that only pass the bytes on",
    "(`bench/bare-relay.ts`) have no code of a broker, and get about a batch each millisecond.",
  ),
  paragraph(
    "- Start: from the first process to the first record acknowledged with acks=all; Kafka's formatting of its",
    "storage is left out.",
  ),
  paragraph(
    "- First minute after start: records acknowledged until then, over all processor time that the processes have",
    "used since the first of them was started.",
  ),
  paragraph(
    "- Time without a leader: the longest pause between two acknowledgements of one partition, seen by a probe",
    "that sends one record every 10 ms to each of six partitions and asks every 20 ms who leads, so that no",
    "client's back-off is measured.",
  ),
  paragraph(
    "- Control plane: `make scale` ([testing](testing.md#a-hundred-brokers)). A real API server, whose etcd does not",
    "sync, and two operators; one program plays the brokers over TLS, and parses each change once for all of them.",
    "Topics have ten partitions. Bytes are those of all versions of MetadataShards that a watch shows, for an ISR",
    "change the mean of 100 or more. In a restart a broker hands over, stops, returns, joins its ISRs 25 partitions at",
    "a time, and gets its leaderships back. The operator is killed together with a broker; the first election is",
    "over when all other brokers have registered with the standby and know the new leaders.",
  ),
  paragraph(
    "- End to end at a steady 2,000 records/s: one JVM produces 1 KB records over six partitions and reads them;",
    "from the call that produces a record until the poll that returns it, by one clock. Each record has come",
    "exactly once.",
  ),
  paragraph(
    "- At the tail: ten consumers in one JVM, each a group of its own, read what a producer sends at a steady",
    "rate; all that the brokers use meanwhile counts, and in the row below it what they use under the same produce",
    "before and after is taken off. That they read at least nine tenths of what is appended, each of it, is checked",
    "against the log ends.",
    "Runs in which the machine had less than a tenth of a core to spare are left out.",
  ),
  paragraph(
    "- Groups: brokers with `group.initial.rebalance.delay.ms` 0, and one client program in Node with a",
    "connection for each member, without timers and back-off of its own. A rebalance lasts from the first",
    "JoinGroup of a generation until the last member has its assignment from SyncGroup; when one has come,",
    "another hears of it by heartbeats, sent one after the other, before all join again. A run is 50 of each,",
    "after which every partition had one owner in the next generation; the client's own work, some milliseconds,",
    "is in the figures of both. A commit is one request with ten partitions by the only member of its group; what",
    "is stored in the end is what was committed last.",
  ),
  paragraph(
    "- One joins: Java consumers with `group.protocol=consumer` in one JVM, with heartbeats every 5 s as by default.",
    "Each partition gets one record a second. A wait lasts from the call that produces a record until the poll that",
    "returns it. A run is one join, until every partition is read again; the first is left out. No record was skipped.",
  ),
  paragraph(
    "- Share group: its members are in one JVM, and read and accept what a producer sends at a steady rate. All that",
    "the brokers use meanwhile counts. That at least nine tenths of what is appended is read is checked against the",
    "log ends.",
  ),
  paragraph(
    "- Transactions: ten producers in one JVM, each with a transactional id of its own and the client's own settings,",
    "write to six partitions; the topic holds at least as many records afterwards as were committed. A commit: one",
    "record in one partition, from the EndTxn request until its answer, and until the answer to a fetch that waits",
    "for it with `isolation.level=read_committed`, by a client in Node that adds nothing of its own.",
  ),
  paragraph(
    "- Over HTTP: eight connections post to one of three brokers, which sends the records on to their leaders; as",
    "many records are in the topic afterwards as were acknowledged. Readers of events: 100 records of 100 B a",
    "second, ten at a time; the greatest memory of their broker meanwhile, less what it was before; every reader",
    "got every record, in order.",
  ),
  paragraph(
    "- Logins: one broker with `authentication: {}`; 32 at a time, each on a new connection that is closed behind it,",
    "by a client that keeps what it has worked out of the password; TLS agrees on keys by X25519. The producer",
    "beside them sends a batch every 5 ms, its time counted from when it was due. The client that logs in beside it",
    "stands for other machines: it gets only the processor time that broker and producer leave.",
  ),
  paragraph(
    "- ACLs: two such brokers, one with a single ACL and one with 10,000 more, half of which concern the user; 20",
    "alternating pairs of a second each, with requests of one record.",
  ),
  paragraph(
    "- Compaction: a million records of 1 KB with 50,000 keys on one replica, in segments of 64 MiB, compacted",
    "from the moment on in which the topic's `cleanup.policy` says so, until it is small enough",
    "(`log.cleaner.backoff.ms` is 200); beside it a batch of ten records every 5 ms to a topic of three replicas",
    "that the same broker leads, its time counted from when it was due. Tidemark compacts at half a core at most,",
    "so that clients are served meanwhile ([ADR 18](adr/0018-compaction-without-gaps.md)).",
  ),
  paragraph(
    "- Requests at the limits: one broker with a heap of 256 MiB gets the requests of `bench/limits/` one after the",
    "other, while another client sends ApiVersions every 5 ms ([request limits](request-limits.md)).",
  ),
];

export interface Told {
  /** What was typed, so that others can repeat it. */
  readonly command: string;
  readonly rows: readonly Row[];
  /** Names of figures that have failed, or that the run did not come to. */
  readonly missing: readonly string[];
  readonly held: Held;
  readonly minutes: number;
}

function warmUpOf({ warmUpWindowMs, warmUpRunsMax }: Extent): string {
  const length = `${warmUpWindowMs / 1000} s`;
  if (warmUpRunsMax === 1) return `after one run of ${length} that warms up`;
  return `after runs of ${length} that warm up, until two in a row differ by less than 10 % (at most ${warmUpRunsMax})`;
}

/** When, where and how a run was made. */
export function originOf({ command, minutes }: Pick<Told, "command" | "minutes">): string {
  const date = new Date().toISOString().slice(0, 10);
  const where = `${describeMachine()}, Apache Kafka ${KAFKA_VERSION}`;
  return `Written by \`${command}\` in ${minutes} minutes on ${date}: ${where}.`;
}

/** The page of a whole bench: the table of one run, then how it is measured. */
export function documentOf({ extent, client }: Context, { command, rows, missing, held, minutes }: Told): string {
  return [
    "# Benchmarks",
    paragraph(
      "Three brokers on one machine together with the client, replication factor 3, acks=all.",
      originOf({ command, minutes }),
      ...(missing.length === 0 ? [] : [`It lacks \`--figures ${missing.join()}\`.`]),
    ),
    "",
    "Only ratios of one run on one machine mean anything: run it on yours.",
    "",
    tableOf(rows),
    "",
    ...plotsOf(rows).flatMap(({ file, title }) => [`## ${title}`, `![${title}, beside Apache Kafka](${file})`, ""]),
    METHODS_HEADING,
    paragraph(
      "- Figures are medians (least … greatest); min.insync.replicas is 2. Load, latency, tail and commits:",
      `${extent.runs} runs of ${extent.windowMs / 1000} s for each system, by turns,`,
      `${warmUpOf(extent)}; the first`,
      `${extent.clientWarmUpMs / 1000} s of a client are left out.`,
    ),
    paragraph(
      `- Both systems run with their own defaults under the same client programs: ${client.name};`,
      "idempotence and compression as the client has them by default (on, none).",
    ),
    paragraph(
      "- CPU-seconds are user and system time of all broker processes; Tidemark's controller process counts as one",
      "of them, because Kafka's controllers are in its brokers. Kafka: three nodes, each broker and controller,",
      "1 GiB heaps.",
    ),
    paragraph(
      `- Memory: ${held.says}. A page fault of the hypervisor's would count as work of the writer of a file;`,
      "where they are counted, both systems spend most of their time on them.",
    ),
    ...notes,
    "",
  ].join("\n");
}
