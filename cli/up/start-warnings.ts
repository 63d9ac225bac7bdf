import path from "node:path";
import { hasFileLocks } from "#adapters/file-lock.ts";
import { addressText, isLoopback } from "#base/address-text.ts";
import { shellWord } from "#base/shell-command.ts";
import type { ConfigMap } from "#contract/config-values.ts";
import { ignoredKeysOf } from "#contract/ignored-keys.ts";
import type { MirrorSpec } from "../../operator/resources/mirror.ts";
import { quantityBytes } from "../../operator/resources/quantity.ts";
import { freeBytes } from "../local/files.ts";
import { containerWarnings } from "./container.ts";
import type { Listener } from "./listener-plan.ts";
import type { LocalAccess } from "./local-access.ts";
import type { LocalOptions } from "./local-options.ts";

interface Planned {
  readonly brokers: number;
  readonly config: ConfigMap;
  readonly access: LocalAccess;
  readonly listeners: readonly Listener[];
}

/** The user supplies the file that the source's Secret has on Kubernetes. */
function mirrorCommandOf(spec: MirrorSpec, { folder, isOpen }: { folder: string; isOpen: boolean }): string {
  const values = {
    data: folder,
    from: spec.source.bootstrapServers.join(),
    "from-config": spec.source.secretName && "client.properties",
    topics: spec.topics?.join(),
    groups: spec.groups?.join(),
    promote: spec.promote?.join() || undefined,
    "from-registry": spec.schemaRegistry?.url,
    rate: spec.megabytesPerSecond?.toString(),
  };
  const options = Object.entries(values).flatMap(([name, value]) =>
    value === undefined ? [] : `--${name} ${shellWord(value)}`,
  );
  options.push(...(spec.accept ?? []).map((id) => `--accept ${shellWord(id)}`));
  if (isOpen) options.push("--allow-open");
  return ["tidemark mirror run", ...options, ...(spec.acls === true ? ["--acls"] : [])].join(" ");
}

/** What of the resources a cluster on this machine does otherwise than they say. */
export function startWarnings(
  { resources, folder, isContainer }: LocalOptions,
  { brokers, config, access, listeners }: Planned,
): string[] {
  const { cluster, passedOver = [], withoutEffect = [] } = resources ?? {};
  const mirror = cluster?.spec.mirror;
  const isOpen = cluster?.spec.security === "Open";
  const warnings = [
    ...passedOver,
    ...withoutEffect.map((field) =>
      field === "Cluster spec.mirror" && mirror !== undefined
        ? `${field} is not started here; run: ${mirrorCommandOf(mirror, { folder, isOpen })}`
        : `${field} has no effect here: it applies only on Kubernetes`,
    ),
  ];
  const ignored = ignoredKeysOf(cluster?.spec.config ?? {});
  if (ignored.length > 0) warnings.push(`these keys of spec.config have no effect: ${ignored.join(", ")}`);
  if (!access.mustLogIn && cluster?.spec.authorization !== undefined) {
    warnings.push("every client has full access: only the first listener runs locally, and it has no authentication");
  }
  warnings.push(...access.warnings);
  if (cluster && access.inheritsTls) {
    const remedy = `for plaintext, stop the cluster and remove ${path.join(folder, "tls")}`;
    warnings.push(`spec.listeners[0] has no tls, but the cluster keeps using TLS; ${remedy}`);
  }
  // A container's ports are reachable only where its user publishes them.
  const exposed = isContainer ? undefined : listeners.find(({ bind }) => !isLoopback(bind.host));
  if (exposed !== undefined && !access.restrictsAccess) {
    warnings.push(`every client that reaches ${addressText(exposed.bind)} has full access; add --secure`);
  }
  if (isContainer) warnings.push(...containerWarnings(config, { brokers, listeners }));
  if (!hasFileLocks()) {
    warnings.push(`this platform has no file lock add-on: never use ${folder} from two containers at the same time`);
  }
  const { size } = cluster?.spec.storage ?? {};
  const wanted = size === undefined ? 0 : quantityBytes(size) * brokers;
  const free = freeBytes(folder);
  if (free < wanted) {
    const gibibytes = (bytes: number): string => (bytes / 2 ** 30).toFixed(1);
    const asks = `the Cluster requests ${brokers} × ${size} (${gibibytes(wanted)} GiB)`;
    warnings.push(`${asks}, but the disk of ${folder} has ${gibibytes(free)} GiB free`);
  }
  return warnings;
}
