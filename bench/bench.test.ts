import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { describe, expect, test } from "@jest/globals";
import { heartbeat } from "#protocol/apis/12-heartbeat.ts";
import { decodeRequest, encodeResponse, SIZE_BYTES } from "#protocol/frame.ts";
import { ask } from "../test/harness/protocol/ask.ts";
import { Connection } from "../test/harness/protocol/connection.ts";
import { regionOf } from "./report/document.ts";
import { type Row, tableOf } from "./report/report.ts";
import { summarise } from "../test/harness/measurement/statistics.ts";
import { p99Of } from "./workloads/steady-batches.ts";

const one = (value: number) => summarise([value]);
const row: Row = {
  group: "Consume",
  figure: "f",
  unit: "ms",
  better: "less",
  tidemark: one(2),
  kafka: one(8),
};

describe("figures of several runs", () => {
  test("give their median and their spread", () => {
    expect(summarise([5, 1, 3])).toEqual({ median: 3, least: 1, greatest: 5, runs: 3 });
    expect(summarise([4, 1]).median).toBe(2.5);
    expect(() => summarise([])).toThrow("at least one run");
  });
});

describe("a row of the table", () => {
  test("names the better system, with the ratio of the medians", () => {
    expect(tableOf([row])).toContain("| f | 2.00 ms | 8.00 ms | Tidemark, 4.0 × |");
    expect(tableOf([{ ...row, better: "more" }])).toContain("| Kafka, 4.0 × |");
  });

  test("names no better system if the ranges overlap", () => {
    expect(tableOf([{ ...row, tidemark: summarise([1, 2, 9]) }])).toContain("| 8.00 ms | neither |");
  });

  test("shows what is missing as missing", () => {
    expect(tableOf([row, { ...row, kafka: undefined }])).toContain("| f | 2.00 ms | – | – |");
  });
});

describe("docs/reference/benchmarks.md", () => {
  const read = (name: string): string => readFileSync(new URL(`../docs/reference/${name}`, import.meta.url), "utf8");
  const page = read("benchmarks.md");

  test("has no two figures for sizing of the same name", () => {
    const names = regionOf(page, "sizing").match(/^\| (?!\*\*|figure |warm-up )[^|]+/gm) ?? [];
    expect(names.length).toBeGreaterThan(10);
    expect(new Set(names).size).toBe(names.length);
  });
});

test("a latency counts in the window in which its batch was due, and a window excludes its end", () => {
  const sent = Array.from({ length: 200 }, (_, index) => ({ dueMs: index, tookMs: index < 100 ? 1 : index }));
  expect(p99Of(sent, { fromMs: 0, untilMs: 100 })).toBe(1);
  expect(p99Of(sent, { fromMs: 100, untilMs: 200 })).toBe(199);
  expect(() => p99Of(sent, { fromMs: 200, untilMs: 300 })).toThrow("no batch was due");
});

test("a request whose version has tagged fields has them in its header, and so has the answer", async () => {
  const server = createServer((socket) =>
    socket.on("data", (frame: Buffer) => {
      const { header, body } = decodeRequest(heartbeat, frame.subarray(SIZE_BYTES));
      const asked = { version: header.apiVersion, correlationId: header.correlationId };
      for (const chunk of encodeResponse(heartbeat, asked, { throttleTimeMs: 0, errorCode: body.generationId }))
        socket.write(chunk);
    }),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  const connection = new Connection({ host: "127.0.0.1", port: (server.address() as AddressInfo).port });
  try {
    for (const version of [2, 4]) {
      const { errorCode } = await ask(connection, heartbeat, version, { groupId: "g", generationId: 7, memberId: "m" });
      expect(errorCode).toBe(7);
    }
  } finally {
    connection.close();
    server.close();
  }
});
