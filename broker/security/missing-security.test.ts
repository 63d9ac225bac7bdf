import { expect, test } from "@jest/globals";
import { LimitedLogger } from "#base/limited-logger.ts";
import { silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { clientSettingsFor, MissingSecurityLog } from "./missing-security.ts";

function newLog() {
  const [clock, lines] = [new FakeClock(), [] as string[]];
  const logger = new LimitedLogger({ clock, logger: { ...silent, warn: (message) => void lines.push(message) } });
  return { clock, lines, logger, log: new MissingSecurityLog({ clock, logger }) };
}
const client = { listener: "internal", host: "10.0.0.1", needs: "TLS" };

test("a client that retries is logged once a minute, and hides no other client", async () => {
  const { clock, lines, log } = newLog();
  for (let attempt = 0; attempt < 100; attempt++) log.report("tls", client);
  expect(lines).toHaveLength(1);
  log.report("tls", { ...client, host: "10.0.0.2" });
  log.report("tls", { ...client, listener: "external" });
  log.report("sasl", client);
  expect(lines).toHaveLength(4);
  await clock.advance(60_000);
  log.report("tls", client);
  expect(lines).toHaveLength(5);
});

test("clients with many addresses cause few lines, and suppress no failed authentication", () => {
  const { lines, logger, log } = newLog();
  for (let host = 0; host < 5000; host++) log.report("sasl", { ...client, host: `${host}` });
  logger.warn("authentication failed");
  expect(lines.slice(10)).toEqual(["authentication failed"]);
});

test("the settings name everything that the listener requires", () => {
  expect(clientSettingsFor({ hasTls: true })).toBe("security.protocol=SSL");
  expect(clientSettingsFor({ mechanisms: ["PLAIN", "OAUTHBEARER"] })).toBe(
    "security.protocol=SASL_PLAINTEXT; sasl.mechanism=PLAIN or OAUTHBEARER, with credentials",
  );
  expect(clientSettingsFor({ hasTls: true, certificates: { isRequired: true } })).toContain("a client certificate");
});
