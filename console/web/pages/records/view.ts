/* What the records tab shows, as its query parameters say. Malformed parameters count as absent. */
import {
  COLUMNS_MAX,
  type Extent,
  type FieldPath,
  type RecordPosition,
  type RecordQuery,
} from "../../../api/records.ts";

export const STARTS = ["newest", "oldest", "since", "until", "offset"] as const;
export type Start = (typeof STARTS)[number];

export interface View {
  readonly query: RecordQuery;
  readonly start: Start;
  /** The time in milliseconds, or the offset. */
  readonly at: number;
  readonly columns: readonly FieldPath[];
}

const PARTITIONS_MAX = 100_000;

export const integerOf = (text: string | null | undefined): number | null =>
  /^\d+$/.test(text ?? "") && Number.isSafeInteger(Number(text)) ? Number(text) : null;

/** Reads a list such as "0, 4-7". Null if it is empty or malformed. */
export function partitionsOf(text: string): number[] | null {
  const partitions = new Set<number>();
  for (const item of text.split(/[\s,]+/).filter(Boolean)) {
    const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(item) ?? [];
    if (first === undefined || Number(first) > Number(last) || Number(last) >= PARTITIONS_MAX) return null;
    for (let partition = Number(first); partition <= Number(last); partition++) partitions.add(partition);
  }
  return partitions.size === 0 ? null : [...partitions].sort((a, b) => a - b);
}

const isFieldPath = (path: unknown): path is FieldPath =>
  Array.isArray(path) &&
  (path[0] === "key" || path[0] === "value") &&
  path.every((step) => typeof step === "string" || (Number.isSafeInteger(step) && step >= 0));

function columnsOf(text: string | null): FieldPath[] {
  try {
    return (JSON.parse(text ?? "[]") as unknown[]).filter(isFieldPath).slice(0, COLUMNS_MAX);
  } catch {
    return [];
  }
}

export const columnsParameter = (columns: readonly FieldPath[]): string | null =>
  columns.length === 0 ? null : JSON.stringify(columns);

export function viewOf(topic: string, parameter: (name: string) => string | null): View {
  const source = parameter("q") ?? "";
  return {
    query: {
      topic,
      partitions: partitionsOf(parameter("partitions") ?? ""),
      isCommittedOnly: parameter("uncommitted") === null,
      filter: source === "" ? null : { kind: parameter("cel") === null ? "text" : "cel", source },
    },
    start: STARTS.find((start) => start === parameter("start")) ?? "newest",
    at: integerOf(parameter("at")) ?? 0,
    columns: columnsOf(parameter("columns")),
  };
}

export function extentOf({ start, at }: View): Extent {
  if (start === "since" || start === "until") return { kind: start, timestampMs: at };
  return start === "offset" ? { kind: "offset", offset: at } : { kind: "all" };
}

export const isNewestFirst = ({ start }: View): boolean => start === "newest" || start === "until";

export const positionText = ({ partition, offset }: RecordPosition): string => `${partition}:${offset}`;

/** Ignores what the link of a dead letter appends after "@". */
export function positionOf(text: string | null): RecordPosition | null {
  const [partition = null, offset = null, ...rest] = (text ?? "").replace(/@.*/, "").split(":").map(integerOf);
  return partition === null || offset === null || rest.length > 0 ? null : { partition, offset };
}
