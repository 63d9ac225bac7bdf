import path from "node:path";
import { nodeClock } from "#adapters/node-clock.ts";
import { VERSION } from "#adapters/version.ts";
import { printable } from "#base/printable.ts";
import type { ClientOptions } from "../../client/broker-access.ts";
import { withAdmin } from "../../client/with-admin.ts";
import { TOKEN_FILE, tokenIn } from "../../local/cluster-file.ts";
import { FAILED, warn } from "../../terminal/exit.ts";
import { jsonText, type Output } from "../../terminal/table.ts";
import { bytesText, counted } from "../../terminal/units.ts";
import { diagnose } from "../diagnose.ts";
import { type Target, withTarget } from "../target.ts";
import { expectCreatable, writeArchive } from "./archive.ts";
import { cpuProfile, type ProfileRequest, timeline } from "./broker-sources.ts";
import { BundleContents, type Gap, LIMITS } from "./bundle-contents.ts";
import { collectLocal, expectDataDirectory } from "./local-sources.ts";

export interface BundleOptions extends ClientOptions {
  readonly output: Output;
  readonly cpuProfile?: number;
  /** In milliseconds. */
  readonly cpuProfileDuration?: number;
}

const DEFAULT_PROFILE_MS = 10_000;
const NOTICE =
  "The bundle includes the names of topics, groups, users and hosts, and IP addresses. " +
  "It includes no records, Secrets, tokens, passwords or keys.";

const profileFileOf = ({ broker }: ProfileRequest): string => `profiles/broker-${broker}.cpuprofile`;

/** `tidemark doctor --bundle`. It exits the process, because requests that have timed out may still be open. */
export async function bundle(file: string, options: BundleOptions): Promise<void> {
  expectCreatable(file);
  const { cpuProfile: broker, cpuProfileDuration: durationMs = DEFAULT_PROFILE_MS } = options;
  const profile = broker === undefined ? null : { broker, durationMs };
  const contents = new BundleContents(nodeClock, { ...LIMITS, timeMs: LIMITS.timeMs + (profile?.durationMs ?? 0) });
  await withTarget(options, (target) => collect(contents, { target, options, profile }));
  const { files, missing, incomplete } = contents.finish();
  const summary = {
    notice: NOTICE,
    createdAt: new Date(nodeClock.now()).toISOString(),
    versions: { tidemark: VERSION, node: process.version, platform: `${process.platform}/${process.arch}` },
    files: [...files.keys()],
    missing,
    incomplete,
  };
  const sizeBytes = await writeArchive(file, new Map([["summary.json", `${jsonText(summary)}\n`], ...files]));
  const gapLines = [...linesOf("not collected", missing), ...linesOf("incomplete", incomplete)];
  const report =
    options.output === "json"
      ? jsonText({ file, sizeBytes, ...summary })
      : [`wrote ${file}: ${counted(files.size + 1, "file")}, ${bytesText(sizeBytes)}`, ...gapLines, NOTICE]
          .map(printable)
          .join("\n");
  const failure = profile === null ? undefined : missing.find((one) => one.file === profileFileOf(profile));
  process.stdout.write(`${report}\n`, () => {
    if (failure !== undefined) warn(`the bundle has no CPU profile: ${failure.reason}`);
    process.exit(failure === undefined ? 0 : FAILED);
  });
}

async function collect(
  contents: BundleContents,
  { target, options, profile }: { target: Target; options: BundleOptions; profile: ProfileRequest | null },
): Promise<void> {
  const sources = await sourcesOf(contents, target);
  // Without `isDataNamed`, a client falls back to port 9092, where another cluster may listen.
  const access = target.kind === "local" ? { ...options, isDataNamed: true } : options;
  if (profile !== null) {
    // The profile comes first, so that it does not show the work of the collection.
    const record = (): Promise<string> => withAdmin(access, (client) => cpuProfile(client, profile, sources.token));
    await contents.cpuProfile(profileFileOf(profile), record);
  }
  await Promise.all([
    contents.json("checks.json", () => diagnose(target, access)),
    contents.json("timeline.json", () => withAdmin(access, timeline)),
    sources.collect(),
  ]);
}

async function sourcesOf(
  contents: BundleContents,
  target: Target,
): Promise<{ readonly collect: () => Promise<void>; readonly token: () => Promise<string | null> }> {
  if (target.kind === "kubernetes") {
    const { internalTokenOf, KubernetesSources } = await import("./kubernetes-sources.ts");
    const { api, found } = target;
    return { collect: () => new KubernetesSources(contents, api).collect(found), token: () => internalTokenOf(api) };
  }
  const { data } = target;
  expectDataDirectory(data);
  return { collect: () => collectLocal(contents, data), token: async () => tokenIn(path.join(data, TOKEN_FILE)) };
}

const linesOf = (label: string, gaps: readonly Gap[]): string[] =>
  [...Map.groupBy(gaps, ({ reason }) => reason)].map(
    ([reason, group]) => `${label}: ${group.map(({ file }) => file).join(", ")}: ${reason}`,
  );
