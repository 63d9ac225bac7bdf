import { accessSync, constants, existsSync, statSync } from "node:fs";
import { totalmem } from "node:os";
import path from "node:path";
import { addressText, isLoopback } from "#base/address-text.ts";
import { TidemarkError } from "#base/errors.ts";
import type { Listener } from "./listener-plan.ts";

const MEBIBYTE = 2 ** 20;
const SUPERVISOR_MIB = 32;
const CONSOLE_MIB = 96;
const CONTROLLER_MIB_MIN = 64;
const BROKER_MIB_MIN = 128;
/** The controller's part of the memory beyond the minimum. */
const CONTROLLER_SHARE = 1 / 8;
/** As in a pod: the other half is for buffers and for Node itself. The controller has few buffers. */
const BROKER_HEAP_SHARE = 0.5;
const CONTROLLER_HEAP_SHARE = 0.75;

export interface HeapFlags {
  readonly broker: readonly string[];
  readonly controller: readonly string[];
}

export const NO_HEAP_FLAGS: HeapFlags = { broker: [], controller: [] };

/** The cgroup's memory limit; null if it has none. */
export function memoryLimitBytes(): number | null {
  const limitBytes = process.constrainedMemory();
  return limitBytes > 0 && limitBytes < totalmem() ? limitBytes : null;
}

/**
 * Divides a container's memory among its processes. A broker derives all its memory budgets from its heap limit.
 * @throws TidemarkError BAD_INPUT if the limit is too small.
 */
export function heapFlagsOf(limitBytes: number | null, of: { brokers: number; hasConsole: boolean }): HeapFlags {
  if (limitBytes === null) return NO_HEAP_FLAGS;
  const { brokers, hasConsole } = of;
  const limitMib = Math.floor(limitBytes / MEBIBYTE);
  const neededMib = SUPERVISOR_MIB + CONTROLLER_MIB_MIN + brokers * BROKER_MIB_MIN + (hasConsole ? CONSOLE_MIB : 0);
  if (limitMib < neededMib) {
    const what = `${brokers} broker${brokers === 1 ? "" : "s"}${hasConsole ? " and the console" : ""}`;
    const says = `the container's memory limit of ${limitMib} MiB is too small for ${what}`;
    throw new TidemarkError("BAD_INPUT", `${says}; raise it to at least ${neededMib} MiB (--memory ${neededMib}m)`);
  }
  const spareMib = limitMib - neededMib;
  const flags = (heapMib: number): string[] => [`--max-old-space-size=${Math.floor(heapMib)}`];
  return {
    broker: flags((BROKER_MIB_MIN + (spareMib * (1 - CONTROLLER_SHARE)) / brokers) * BROKER_HEAP_SHARE),
    controller: flags((CONTROLLER_MIB_MIN + spareMib * CONTROLLER_SHARE) * CONTROLLER_HEAP_SHARE),
  };
}

const FEATURES_BY_FACTOR: Readonly<Record<string, string>> = {
  "offsets.topic.replication.factor": "consumer groups",
  "transaction.state.log.replication.factor": "transactions",
  "share.coordinator.state.topic.replication.factor": "share groups",
};

/** Settings that Kafka accepts too, and with which clients fail although the container is healthy. */
export function containerWarnings(
  config: Readonly<Record<string, string>>,
  { brokers, listeners }: { brokers: number; listeners: readonly Listener[] },
): string[] {
  const warnings: string[] = [];
  for (const [key, feature] of Object.entries(FEATURES_BY_FACTOR)) {
    const factor = Number(config[key] ?? 0);
    if (factor <= brokers) continue;
    warnings.push(`${feature} wait for ${factor} brokers; remove ${key}, or set TIDEMARK_BROKERS=${factor}`);
  }
  for (const { name, bind } of listeners.filter((listener) => isLoopback(listener.bind.host))) {
    const problem = `published ports and other containers cannot reach listener ${name} on ${addressText(bind)}`;
    warnings.push(`${problem}; for them, bind ${name}://:${bind.port}`);
  }
  return warnings;
}

/** @throws TidemarkError DISK_FAILED if the container's user cannot create or write the data directory. */
export function checkVolume(directory: string): void {
  // If `run` exists, it belongs to the user of an earlier container, even on a volume that all users can write.
  let existing = path.resolve(directory, "run");
  while (!existsSync(existing)) existing = path.dirname(existing);
  try {
    accessSync(existing, constants.R_OK | constants.W_OK | constants.X_OK);
  } catch (cause) {
    const user = process.getuid?.();
    const owner = statSync(existing).uid === 0 ? " (root owns it, as when Docker creates a bind mount's source)" : "";
    const says =
      (cause as NodeJS.ErrnoException).code === "EROFS"
        ? "is read-only; mount a writable volume there"
        : `is not writable by user ${user}${owner}; mount a new named volume at /var/lib/tidemark, ` +
          `run \`chown -R ${user}\` on the mounted directory, or run the container as its owner (--user, or user:)`;
    throw new TidemarkError("DISK_FAILED", `the data directory ${directory} ${says}`, { cause });
  }
}
