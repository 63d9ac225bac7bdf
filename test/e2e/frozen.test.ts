import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { byKey, LiveSite, linesOf } from "../harness/live-site.ts";

let site: LiveSite;

beforeEach(() => {
  site = new LiveSite();
});

afterEach(() => site.dispose());

test("a leader is frozen while lines are written: others are asked, and each line is there once", async () => {
  // With --no-restart, `up` does not kill the frozen broker, so its sockets stay open without responses.
  await site.started("--no-restart");
  const lines = linesOf(3000);
  await site.produce("t", lines.slice(0, 1000));
  const leader = await site.leaderOf("t");
  const args = ["produce", "t", "--bootstrap", site.clusterFile().bootstrap, "--key-separator", ":"];
  const writing = site.run(args);
  writing.process.stdin?.write(`${lines.slice(1000, 2000).join("\n")}\n`);
  // It has its connection, and an answer on it.
  while ((await site.consume("t")).length < 2000);
  site.signal(leader, "SIGSTOP");
  writing.process.stdin?.end(`${lines.slice(2000).join("\n")}\n`);
  expect({ code: await writing.exit(), err: writing.err }).toEqual({ code: 0, err: "" });
  expect(byKey(await site.consume("t"))).toEqual(byKey(lines));
});
