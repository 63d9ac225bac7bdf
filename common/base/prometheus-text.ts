import type { FamilyReading, Labels } from "./metrics.ts";

export const PROMETHEUS_CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

/** Size of a piece. Between two pieces the event loop serves clients. */
const PIECE_CHARACTERS = 64 * 1024;

/**
 * Metrics in the Prometheus text format 0.0.4, in pieces. It is for those with a series for each partition or topic.
 * The registry of prom-client makes its text at once, and would block the event loop meanwhile: bench/micro/scrape.ts
 * measures that for 10,000 partitions.
 *
 * @param text  what goes before them, in the same format
 */
export function* prometheusPieces(families: Iterable<FamilyReading>, text = ""): Generator<string> {
  let piece = text;
  for (const { name, help, type, samples } of families) {
    piece += `# HELP ${name} ${help.replaceAll("\\", "\\\\").replaceAll("\n", "\\n")}\n# TYPE ${name} ${type}\n`;
    for (const sample of samples) {
      piece += `${sample.name}${labelsText(sample.labels)} ${valueText(sample.value)}\n`;
      if (piece.length < PIECE_CHARACTERS) continue;
      yield piece;
      piece = "";
    }
  }
  if (piece !== "") yield piece;
}

/** The part of an HTTP response that `sendPieces` uses. */
export interface PieceSink {
  write(piece: string, done: (error?: Error | null) => void): unknown;
  end(): unknown;
}

/** Sends each piece when the socket has taken the one before. */
export async function sendPieces(sink: PieceSink, pieces: Iterable<string> | AsyncIterable<string>): Promise<void> {
  for await (const piece of pieces) {
    const isSent = await new Promise<boolean>((resolve) => {
      sink.write(piece, (error) => resolve(error === undefined || error === null));
    });
    // The client has gone.
    if (!isSent) return;
  }
  sink.end();
}

function labelsText(labels: Labels): string {
  let text = "";
  for (const name in labels) text += `${text === "" ? "{" : ","}${name}="${escaped(labels[name]!)}"`;
  return text === "" ? "" : `${text}}`;
}

const isPlain = /^[^\\"\n]*$/;

const escaped = (value: string): string =>
  isPlain.test(value) ? value : value.replaceAll("\\", "\\\\").replaceAll('"', '\\"').replaceAll("\n", "\\n");

function valueText(value: number): string {
  if (value === Number.POSITIVE_INFINITY) return "+Inf";
  if (value === Number.NEGATIVE_INFINITY) return "-Inf";
  return String(value);
}
