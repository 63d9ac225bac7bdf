import path from "node:path";
import { freePorts } from "#adapters/free-port.ts";
import { say } from "../figures/context.ts";
import { APICURIO_MANAGEMENT } from "../../test/harness/clients/installers.ts";
import { cpuSeconds, nowMs } from "../../test/harness/measurement/machine.ts";
import { run } from "../../test/harness/systems/jars.ts";
import { anyOf, end, start, until } from "../../test/harness/systems/system.ts";
import { DIRECTORY } from "../tiering/bench.ts";
import {
  CONNECTIONS,
  call,
  recordName,
  registerSchemas,
  rolesIn,
  type Sizes,
  spread,
  startRegistry,
} from "./registry.ts";

const APICURIO = "3.3.3";
/** Unmeasured rounds, in which the JVM and V8 compile. */
const WARM_UP_ROUNDS = 6;

interface Registry {
  readonly name: string;
  readonly url: string;
  readonly pids: readonly number[];
  readonly ids: readonly number[];
}

/** Apicurio with its default storage, an in-memory database. */
async function startApicurio(count: number, started: AsyncDisposableStack): Promise<Registry> {
  const artifact = `-Dartifact=io.apicurio:apicurio-registry-app:${APICURIO}:tar.gz:all`;
  const into = [`-DoutputDirectory=${DIRECTORY}`, `-DmarkersDirectory=${DIRECTORY}`];
  const { status, output } = await run("mvn", ["-q", "-B", "dependency:unpack", artifact, ...into], { cwd: DIRECTORY });
  if (status !== 0) throw new Error(`Maven cannot fetch Apicurio: ${output}`);
  const [port] = await freePorts("127.0.0.1", 1);
  const settings = ["-Dquarkus.http.host=127.0.0.1", `-Dquarkus.http.port=${port}`, "-Dquarkus.log.level=WARN"];
  const place = { folder: DIRECTORY, logFile: path.join(DIRECTORY, "apicurio.log") };
  const pids = [start("java", ["-Xmx1g", ...settings, ...APICURIO_MANAGEMENT, "-jar", "quarkus-run.jar"], place)];
  started.defer(() => end(pids, 0));
  const url = `http://127.0.0.1:${port}/apis/ccompat/v7`;
  await until("Apicurio", () => call(`${url}/subjects`), { limitMs: 300_000, hasExited: anyOf(pids) });
  return { name: `Apicurio ${APICURIO}`, url, pids, ids: await registerSchemas(url, count) };
}

async function startTidemark(count: number, started: AsyncDisposableStack): Promise<Registry> {
  const running = started.adopt(await startRegistry(), (each) => each.stop());
  const ids = await registerSchemas(running.brokers[0]!.httpUrl!, count);
  return { name: "Tidemark", url: (await rolesIn(running)).other.httpUrl!, pids: running.pids, ids };
}

/** Looks up all ids in turn for `windowMs`, and checks each response. */
async function lookupsPerCpuSecond({ url, pids, ids }: Registry, windowMs: number): Promise<number> {
  const [endMs, cpuBefore] = [nowMs() + windowMs, cpuSeconds(pids)];
  let count = 0;
  const lookUp = async (): Promise<void> => {
    while (nowMs() < endMs) {
      const index = count++ % ids.length;
      const response = await call(`${url}/schemas/ids/${ids[index]}`);
      if (!response.includes(`"${recordName(index)}\\"`)) throw new Error(`id ${ids[index]} names another schema`);
    }
  };
  await Promise.all(Array.from({ length: CONNECTIONS }, lookUp));
  return count / (cpuSeconds(pids) - cpuBefore);
}

export async function measureLookups({ rounds, windowMs, schemas }: Sizes): Promise<void> {
  await using started = new AsyncDisposableStack();
  const count = Math.ceil(schemas / 10);
  const registries = [await startTidemark(count, started), await startApicurio(count, started)];
  const rates = new Map(registries.map((registry) => [registry, [] as number[]]));
  for (let round = 0; round < WARM_UP_ROUNDS + rounds; round++) {
    for (const [registry, all] of rates) all.push(await lookupsPerCpuSecond(registry, windowMs));
  }
  say(`lookups by id per CPU-second, among ${count} schemas`);
  for (const [{ name }, all] of rates) say(`  ${name}: ${spread(all.slice(WARM_UP_ROUNDS))}`);
}
