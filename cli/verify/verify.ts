import { readdirSync, statSync } from "node:fs";
import path from "node:path";
import { hasFileLocks, isFileLocked } from "#adapters/file-lock.ts";
import { isFolderHeld, LOCK_FILE } from "#adapters/folder-lock.ts";
import { nodeClock } from "#adapters/node-clock.ts";
import { NodeDisk } from "#adapters/node-disk.ts";
import { nodeRandom } from "#adapters/node-random.ts";
import { TidemarkError } from "#base/errors.ts";
import { printable } from "#base/printable.ts";
import { type Finding, type Verification, verifyBrokerDirectory } from "../../broker/scrub/offline-verification.ts";
import { JOURNAL, SNAPSHOT, verifyStoreFiles } from "../../controller/store/store-files.ts";
import { IDENTITY_FILE, readIdentity } from "../local/cluster-file.ts";
import { endWithReader, FAILED } from "../terminal/exit.ts";
import { jsonText, type Output } from "../terminal/table.ts";
import { bytesText, counted } from "../terminal/units.ts";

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
  const directories = await verifyDirectories(directory);
  const isIntact = directories.every(({ findings }) => findings.length === 0);
  const text = output === "json" ? jsonText({ isIntact, directories }) : directories.flatMap(linesOf).join("\n");
  process.stdout.write(`${text}\n`);
  if (!isIntact) process.exitCode = FAILED;
}

/** @throws TidemarkError BAD_INPUT, FOLDER_IN_USE, FILE_REFUSED, STORE_CORRUPT */
export async function verifyDirectories(directory: string): Promise<Verified[]> {
  const targets = targetsIn(directory);
  for (const target of targets) await requireStopped(target.directory);
  const directories: Verified[] = [];
  for (const target of targets) directories.push({ ...target, ...(await verifyOne(target)) });
  return directories;
}

type Target = Pick<Verified, "directory" | "role">;

/** Runs a system call on `file`, and turns its error into one line. */
function accessing<T>(file: string, call: () => T): T {
  try {
    return call();
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === undefined) throw error;
    throw new TidemarkError("BAD_INPUT", `${file} cannot be read (${code}); check the path and its permissions`);
  }
}

/** Null if there is no such directory. */
function namesIn(directory: string): string[] | null {
  return accessing(directory, () =>
    statSync(directory, { throwIfNoEntry: false })?.isDirectory() === true ? readdirSync(directory) : null,
  );
}

const isOfController = (names: readonly string[]): boolean => names.includes(JOURNAL) || names.includes(SNAPSHOT);

function targetsIn(directory: string): Target[] {
  const names = namesIn(directory) ?? [];
  if (names.some((name) => BROKER_FILES.includes(name))) return [{ directory, role: "broker" }];
  if (isOfController(names)) return [{ directory, role: "controller" }];
  const found = names.filter((name) => PROCESS_DIRECTORY.test(name));
  const inner = new Set([...found, ...(names.length === 0 ? [] : expectedIn(directory))]);
  if (inner.size === 0) {
    const advice = "specify the data directory of a broker, of a controller or of `tidemark up`";
    throw new TidemarkError("BAD_INPUT", `${directory} is not a Tidemark data directory; ${advice}`);
  }
  return [...inner].sort().map((name) => ({
    directory: path.join(directory, name),
    role: name === "controller" ? "controller" : "broker",
  }));
}

/** The directories that a data directory of `tidemark up` must have, according to its identity. */
function expectedIn(directory: string): string[] {
  const identity = readIdentity(path.join(directory, IDENTITY_FILE));
  if (identity === null || identity === "unreadable") return [];
  return ["controller", ...identity.ports.kafka.map((_, id) => `broker-${id}`)];
}

async function requireStopped(directory: string): Promise<void> {
  if (namesIn(directory) === null) return;
  // The file lock also shows a process in another container.
  const lock = path.join(directory, LOCK_FILE);
  if (!(await isFolderHeld(directory)) && !(hasFileLocks() && accessing(lock, () => isFileLocked(lock)))) return;
  const advice = "stop the process first. A running broker verifies its files in the background";
  throw new TidemarkError("FOLDER_IN_USE", `${directory} is in use; ${advice} (log.scrub.interval.ms)`);
}

const only = (...findings: Finding[]): Verification => ({ partitions: 0, sizeBytes: 0, findings });

async function verifyOne({ directory, role }: Target): Promise<Verification> {
  const names = namesIn(directory);
  if (names === null) return only({ path: ".", problem: "the directory is missing" });
  if (names.every((name) => name === LOCK_FILE)) return only({ path: ".", problem: "the directory is empty" });
  const disk = new NodeDisk(directory, { isReadOnly: true });
  if (role === "broker") return await verifyBrokerDirectory({ disk, clock: nodeClock, random: nodeRandom });
  if (!isOfController(names)) return only({ path: JOURNAL, problem: "it is missing" });
  const damage = await verifyStoreFiles(disk);
  return damage === null ? only() : only({ path: damage.file, problem: damage.reason });
}

const NEXT_STEP = {
  broker: "Start the broker: it repairs its files from the other replicas.",
  controller: "Run `tidemark up --recover` with your usual options: it restores the metadata from the brokers.",
};

function linesOf({ directory, role, partitions, sizeBytes, findings }: Verified): string[] {
  const size = role === "broker" ? ` (${counted(partitions, "partition")}, ${bytesText(sizeBytes)})` : "";
  if (findings.length === 0) return [printable(`${directory}: intact${size}`)];
  const lines = findings.map((finding) => `  ${finding.path}: ${finding.problem}`);
  return [`${directory}: ${counted(findings.length, "problem")}${size}`, ...lines, `  ${NEXT_STEP[role]}`].map(
    printable,
  );
}
