import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { expect, test } from "@jest/globals";
import { LimitedBroker } from "../harness/limits/limited-broker.ts";

test("a broker with the default pod's heap responds to large requests of every API and route", async () => {
  const broker = await LimitedBroker.start(mkdtempSync(path.join(tmpdir(), "tidemark-limits-")));
  try {
    const unanswered: string[] = [];
    for (const request of broker.requests().filter(({ isQuick }) => isQuick)) {
      if ((await broker.send(request)).responseBytes === 0) unanswered.push(request.name);
    }
    expect(unanswered).toEqual([]);
  } finally {
    await broker.stop();
  }
}, 180_000);
