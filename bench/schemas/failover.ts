import { say } from "../figures/context.ts";
import { nowMs } from "../../test/harness/measurement/machine.ts";
import { type Running, signal } from "../../test/harness/systems/system.ts";
import { call, registerSchemas, rolesIn, type Sizes, spread, startRegistry } from "./registry.ts";

async function mustHave(url: string, count: number): Promise<void> {
  const { length } = JSON.parse(await call(`${url}/subjects`)) as string[];
  if (length !== count) throw new Error(`the registry has ${length} of ${count} subjects`);
}

/** From SIGKILL of the leader until another broker returns a latest version, which no broker caches. */
async function failoverMs(running: Running, count: number): Promise<number> {
  const { leader, other } = await rolesIn(running);
  await mustHave(other.httpUrl!, count);
  const killedMs = nowMs();
  signal(leader.pid, "SIGKILL");
  await call(`${other.httpUrl}/subjects/topic-${count - 1}-value/versions/latest`);
  const tookMs = nowMs() - killedMs;
  await mustHave(other.httpUrl!, count);
  return tookMs;
}

/** Each round restarts all brokers, so that the next leader has never loaded the schemas. */
export async function measureFailover({ rounds, schemas }: Sizes): Promise<void> {
  const first = await startRegistry();
  const startMs = nowMs();
  await registerSchemas(first.brokers[0]!.httpUrl!, schemas);
  say(`registration of ${schemas} schemas, one at a time: ${((nowMs() - startMs) / schemas).toFixed(1)} ms each`);
  await first.stop({ keepsData: true });
  const times: number[] = [];
  while (times.length < rounds) {
    const running = await startRegistry({ keepsData: true });
    times.push(await failoverMs(running, schemas));
    await running.stop({ keepsData: true });
  }
  say(`failover with ${schemas} schemas, including the election and loading: ${spread(times)} ms`);
}
