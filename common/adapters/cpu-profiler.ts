import { createHmac } from "node:crypto";
import { performance } from "node:perf_hooks";
import { getHeapStatistics } from "node:v8";
import type { CpuProfiler } from "../ports/cpu-profiler.ts";
import type { Tokens } from "../ports/tokens.ts";
import { eventLoopCpuMs } from "./event-loop.ts";
import { isOneOf } from "./token-match.ts";

/** Each sample interrupts the event loop, and lengthens the stall in which the profile is serialized. */
const SAMPLE_INTERVAL_MICROSECONDS = 5000;
/** At the start, V8 walks the whole heap to find the code in it. A heap of small objects takes 0.8 ms per MiB. */
const START_STALL = { baseMs: 100, msPerMebibyte: 1 };
/** One period of a cgroup's CPU limit, so that the measurement includes throttling. */
const SLOWDOWN_PROBE_MS = 100;

function measureSlowdown(): number {
  const startedAtMs = performance.now();
  const cpuBeforeMs = eventLoopCpuMs();
  let elapsedMs = 0;
  while (elapsedMs < SLOWDOWN_PROBE_MS) elapsedMs = performance.now() - startedAtMs;
  return Math.max(1, elapsedMs / Math.max(1, eventLoopCpuMs() - cpuBeforeMs));
}

/** A client listener may be plaintext, so a client sends this key, which permits only profiles, and not the token. */
export const profileKeyOf = (token: string): string =>
  token === "" ? "" : createHmac("sha256", token).update("cpu-profile").digest("base64url");

/**
 * V8's sampling profiler, through an inspector session inside the process: it opens no port, and exists only while it
 * records. `v8.startCpuProfile` does not escape function names, so a regular expression makes its JSON invalid.
 */
export function v8CpuProfiler(tokens: Tokens): CpuProfiler {
  let isRecording = false;
  return {
    accepts: (profileKey) => isOneOf(profileKey, [profileKeyOf(tokens.current)]),
    expectedStallMs: () =>
      START_STALL.baseMs + (getHeapStatistics().used_heap_size / 2 ** 20) * START_STALL.msPerMebibyte,
    measureSlowdown,
    start() {
      if (isRecording) return null;
      isRecording = true;
      const session = new (process.getBuiltinModule("node:inspector").Session)();
      session.connect();
      session.post("Profiler.enable");
      session.post("Profiler.setSamplingInterval", { interval: SAMPLE_INTERVAL_MICROSECONDS });
      session.post("Profiler.start");
      return () => {
        let json = "";
        // A session of the same thread calls back before `post` returns.
        session.post("Profiler.stop", (error, result) => {
          if (error === null) json = JSON.stringify(result.profile);
        });
        session.disconnect();
        isRecording = false;
        return Buffer.from(json);
      };
    },
  };
}
