import { type Check, list, whole } from "#base/shape.ts";

export const textUpTo =
  (lengthMax: number): Check =>
  (value) =>
    typeof value === "string" && value.length <= lengthMax;

export const listUpTo =
  (lengthMax: number, element: Check): Check =>
  (value) =>
    Array.isArray(value) && value.length <= lengthMax && list(element)(value);

export const countUpTo =
  (most: number): Check =>
  (value) =>
    whole(1)(value) && (value as number) <= most;

export const matching =
  (pattern: RegExp): Check =>
  (value) =>
    typeof value === "string" && pattern.test(value);

export const anyOf =
  (...checks: readonly Check[]): Check =>
  (value) =>
    checks.some((check) => check(value));

/** The longest string of Kafka's protocol. Brokers apply the narrower limits, and explain them. */
export const protocolText = textUpTo(32_767);
