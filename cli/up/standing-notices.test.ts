import { expect, test } from "@jest/globals";
import { brokerId } from "#base/ids.ts";
import { StandingNotices } from "./standing-notices.ts";

test("each change of a broker is printed once, also across a restart of the controller", () => {
  const lines: string[] = [];
  const notices = new StandingNotices("data", (line) => lines.push(line));
  const id = brokerId(1);
  const evidence = { reason: "SlowDisk", waitMs: 2000, peers: [] } as const;
  const healthy = { condition: "active", reason: null, brokers: [{ id }] } as const;
  const suspect = { ...healthy, suspects: [{ ...evidence, broker: id, obstacle: "Disabled" }] } as const;
  const demoted = { ...healthy, brokers: [{ id, demotion: { ...evidence, sinceMs: 0, probationMs: 1 } }] };
  for (const standing of [healthy, suspect, suspect, demoted, null, demoted, healthy, healthy])
    notices.update(standing);
  expect(lines).toEqual([
    expect.stringMatching(/^broker 1 delays commits, because its disk .* broker.demotion.enable is false$/),
    expect.stringMatching(/^broker 1 has been demoted since 1970-01-01T00:00:00Z, because its disk/),
    "broker 1 is no longer demoted",
  ]);
});
