import { LINE_BYTES_MAX } from "../../../broker/http/api/produce/lines.ts";
import { RECORDS_MAX } from "../../../broker/http/api/produce/json-records.ts";
import { BODY_BYTES_MAX } from "../../../broker/http/api/produce/request-body.ts";
import { COMMIT_BYTES_MAX } from "../../../broker/http/api/read/commit-request.ts";
import { type Route, routesOf } from "../../../broker/http/api/routes.ts";
import { type Generated, TOPIC } from "./kafka-requests.ts";

/** The request line and the headers may take 16 KiB together. */
const HEAD_BYTES = 15_000;
const QUICK_BODIES: ReadonlySet<string> = new Set(["empty objects", "empty records", "base64"]);

/** The request line is the first chunk, so that the sender can add a header behind it. */
export function httpRequest(request: {
  method: string;
  target: string;
  headers?: string;
  body?: string;
}): Uint8Array[] {
  const { method, target, headers = "", body = "" } = request;
  const bytes = Buffer.from(body);
  const head = `host: localhost\r\nconnection: close\r\n${headers}content-length: ${bytes.length}\r\n\r\n`;
  return [Buffer.from(`${method} ${target} HTTP/1.1\r\n`), Buffer.from(head), bytes];
}

const fill = (part: string, bytes: number): string => part.repeat(Math.floor(bytes / part.length));
const nested = (open: string, close: string, bytes: number): string => {
  const depth = Math.floor(bytes / (open.length + close.length));
  return `${open.repeat(depth)}1.0${close.repeat(depth)}`;
};

/** JSON values of about `bytes` bytes that are expensive to parse or to serialize. */
const values: Readonly<Record<string, (bytes: number) => string>> = {
  "nested arrays": (bytes) => nested("[", "]", bytes),
  "nested objects": (bytes) => nested('{"a":', "}", bytes),
  "arrays 2,000 deep": (bytes) => `[${fill(`${nested("[", "]", 4000)},`, bytes)}0]`,
  "empty objects": (bytes) => `[${fill("{},", bytes)}0]`,
  "exact numbers": (bytes) => `[${fill("1.0,", bytes)}0]`,
  "distinct keys": (bytes) => `{${Array.from({ length: bytes / 12 }, (_, index) => `"k${index}":0`).join(",")}}`,
  "one number": (bytes) => fill("1", bytes),
  escapes: (bytes) => `"${fill("\\u0000", bytes)}"`,
  padding: (bytes) => `"${fill("=", bytes)}A"`,
};

/** A line whose two forms differ only at their end, so that the broker compares all members. */
function twoForms(value: string): string {
  const edited = value.replace(/0(.)$/, "1$1");
  return `{"value":${edited},"value_base64":"${Buffer.from(value).toString("base64")}"}\n`;
}

function bodiesOf({ isStream, path }: Route): { name: string; type: string; body: () => string }[] {
  if (path.includes("{group}")) {
    const bytes = COMMIT_BYTES_MAX - 100;
    return [
      { name: "empty objects", type: "application/json", body: () => `{"offsets":[${fill("{},", bytes)}0]}` },
      { name: "event id", type: "application/json", body: () => `{"last_event_id":"${fill("0.", bytes)}0"}` },
    ];
  }
  if (isStream === true) {
    const type = "application/x-ndjson";
    const bytes = LINE_BYTES_MAX - 100;
    return [
      ...Object.entries(values).map(([name, value]) => ({ name, type, body: () => `{"value":${value(bytes)}}\n` })),
      { name: "base64", type, body: () => `{"value_base64":${values["padding"]!(bytes)}}\n` },
      ...["empty objects", "exact numbers", "distinct keys"].map((name) => {
        return { name: `two forms of ${name}`, type, body: () => twoForms(values[name]!(bytes * 0.4)) };
      }),
      { name: "headers", type, body: () => `{"value":1,"headers":[${fill('{"key":"","value":""},', bytes)}0]}\n` },
      { name: "empty lines", type, body: () => fill("\n", bytes) },
      { name: "short lines", type, body: () => fill('{"value":1.0}\n', bytes) },
    ];
  }
  const type = "application/vnd.kafka.json.v2+json";
  const bytes = BODY_BYTES_MAX - 100;
  const record = (value: string): string => `{"records":[{"value":${value}}]}`;
  const records = (count: number): string => `{"records":[${'{"key":1.0,"value":[1.0]},'.repeat(count - 1)}{}]}`;
  return [
    ...Object.entries(values).map(([name, value]) => ({ name, type, body: () => record(value(bytes)) })),
    { name: "base64", type: "application/vnd.kafka.binary.v2+json", body: () => record(values["padding"]!(bytes)) },
    { name: "most records", type, body: () => records(RECORDS_MAX) },
    { name: "empty records", type, body: () => `{"records":[${fill("{},", bytes)}{}]}` },
    { name: "unknown fields", type, body: () => values["distinct keys"]!(bytes) },
  ];
}

function requestsOf(route: Route): Generated[] {
  const { method, path } = route;
  const target = path.replace("{topic}", TOPIC).replace("{partition}", "0").replace("{group}", "http");
  // A stream of events ends only at a limit.
  const short = route.isStream === true && method === "GET" ? `${target}?from=beginning&limit=1` : target;
  const joiner = short.includes("?") ? "&" : "?";
  const heads = {
    "long parameters": { target: path.replaceAll(/\{\w+\}/g, fill("%39", HEAD_BYTES / 2)) },
    "repeated query": { target: `${short}${joiner}${fill("limit=1&", HEAD_BYTES)}` },
    "long accept": { target: short, headers: `accept: ${fill("a/b;q=0.1 ,", HEAD_BYTES)}\r\n` },
    "long content type": { target: short, headers: `content-type: ${fill(" ;", HEAD_BYTES)}\r\n` },
    "long event id": { target: short, headers: `last-event-id: ${fill("0:0,", HEAD_BYTES)}\r\n` },
  };
  // The route with a partition reads its body as the route without one does.
  const bodies = method === "POST" ? bodiesOf(route).slice(path.includes("{partition}") ? -2 : 0) : [];
  const generated = (name: string, bytes: () => Uint8Array[]): Generated => {
    return {
      name: `${method} ${path}: ${name}`,
      isQuick: name in heads || QUICK_BODIES.has(name),
      port: "http",
      bytes,
    };
  };
  return [
    ...Object.entries(heads).map(([name, head]) => generated(name, () => httpRequest({ method, ...head }))),
    ...bodies.map(({ name, type, body }) =>
      generated(name, () => httpRequest({ method, target, headers: `content-type: ${type}\r\n`, body: body() })),
    ),
  ];
}

/** Requests at the limits of the HTTP API, for every route: long heads, and large, repeated and nested bodies. */
export const httpRequests = (): Generated[] => routesOf({ hasRecords: true }).flatMap(requestsOf);
