import { statSync } from "node:fs";
import path from "node:path";
import { hasFileLocks, isFileLocked } from "#adapters/file-lock.ts";
import { isFolderHeld, LOCK_FILE } from "#adapters/folder-lock.ts";
import { nodeClock } from "#adapters/node-clock.ts";
import { NodeDisk } from "#adapters/node-disk.ts";
import { nodeRandom } from "#adapters/node-random.ts";
import { TidemarkError } from "#base/errors.ts";
import { printable } from "#base/printable.ts";
import { type Verification, verifyBrokerDirectory } from "../../broker/scrub/offline-verification.ts";
import { JOURNAL, SNAPSHOT, verifyStoreFiles } from "../../controller/store/store-files.ts";
import { endWithReader, FAILED } from "../terminal/exit.ts";
import { jsonText, type Output } from "../terminal/table.ts";
import { bytesText } from "../terminal/units.ts";

const BROKER_FILES = ["meta.properties", "checkpoints", "recovery-point-offset-checkpoint"];
/** The directories in a data directory of `tidemark up`. */
const PROCESS_DIRECTORY = /^(controller|broker-\d+)$/;

interface Verified extends Verification {
  readonly directory: string;
  readonly role: "broker" | "controller";
}

/** `tidemark verify`: checks the directory of a stopped broker or controller, or all those of `tidemark up`. */
export async function verify(directory: string, { output }: { output: Output }): Promise<void> {
  endWithReader();
  const targets = await targetsIn(directory);
  for (const target of targets) await requireStopped(target.directory);
  const directories: Verified[] = [];
  for (const target of targets) directories.push({ ...target, ...(await verifyOne(target)) });
  const isIntact = directories.every(({ findings }) => findings.length === 0);
  const text = output === "json" ? jsonText({ isIntact, directories }) : directories.flatMap(linesOf).join("\n");
  process.stdout.write(`${text}\n`);
  if (!isIntact) process.exitCode = FAILED;
}

type Target = Pick<Verified, "directory" | "role">;

const diskOf = (directory: string): NodeDisk => new NodeDisk(directory, { isReadOnly: true });

async function targetsIn(directory: string): Promise<Target[]> {
  const isDirectory = statSync(directory, { throwIfNoEntry: false })?.isDirectory() === true;
  const names = isDirectory ? await diskOf(directory).list("") : [];
  if (names.some((name) => BROKER_FILES.includes(name))) return [{ directory, role: "broker" }];
  if (names.includes(JOURNAL) || names.includes(SNAPSHOT)) return [{ directory, role: "controller" }];
  const inner = names.filter((name) => PROCESS_DIRECTORY.test(name));
  if (inner.length === 0) {
    const advice = "name the data directory of a broker, of a controller or of `tidemark up`";
    throw new TidemarkError("BAD_INPUT", `${directory} is not a Tidemark data directory; ${advice}`);
  }
  return inner.map((name) => ({
    directory: path.join(directory, name),
    role: name === "controller" ? "controller" : "broker",
  }));
}

async function requireStopped(directory: string): Promise<void> {
  // The file lock also shows a process in another container.
  if (!(await isFolderHeld(directory)) && !(hasFileLocks() && isFileLocked(path.join(directory, LOCK_FILE)))) return;
  const advice = "stop the process first. A running broker verifies its files in the background";
  throw new TidemarkError("FOLDER_IN_USE", `${directory} is in use; ${advice} (log.scrub.interval.ms)`);
}

async function verifyOne({ directory, role }: Target): Promise<Verification> {
  const disk = diskOf(directory);
  if (role === "broker") return await verifyBrokerDirectory({ disk, clock: nodeClock, random: nodeRandom });
  const damage = await verifyStoreFiles(disk);
  return {
    partitions: 0,
    sizeBytes: 0,
    findings: damage === null ? [] : [{ path: damage.file, problem: damage.reason }],
  };
}

const NEXT_STEP = {
  broker: "Start the broker: it repairs its files from the other replicas.",
  controller: "Add --recover to `tidemark up`: it restores the metadata from the brokers.",
};

function linesOf({ directory, role, partitions, sizeBytes, findings }: Verified): string[] {
  const size = role === "broker" ? ` (${counted(partitions, "partition")}, ${bytesText(sizeBytes)})` : "";
  if (findings.length === 0) return [printable(`${directory}: intact${size}`)];
  const lines = findings.map((finding) => `  ${finding.path}: ${finding.problem}`);
  return [`${directory}: ${counted(findings.length, "problem")}${size}`, ...lines, `  ${NEXT_STEP[role]}`].map(
    printable,
  );
}

const counted = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? "" : "s"}`;
