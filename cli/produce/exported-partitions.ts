import { createReadStream } from "node:fs";
import { InputLines } from "./input-lines.ts";

/** How `tidemark consume --format json` and the console's export start a line. Parsing it all would take far longer. */
const EXPORTED_START = /^\{\s*"topic":\s*"[\w.-]+",\s*"partition":\s*(\d+)\s*[,}]/;
const START_BYTES = 320;

/**
 * The highest partition in the exported records with which a regular file starts, or −1 without any.
 * @throws TidemarkError BAD_INPUT
 */
export async function lastExportedPartition(file: string): Promise<number> {
  const lines = new InputLines(file);
  let last = -1;
  const isExported = (line: Buffer): boolean => {
    const start = line.toString("latin1", 0, START_BYTES).trim();
    const partition = EXPORTED_START.exec(start)?.[1];
    last = Math.max(last, Number(partition ?? -1));
    return partition !== undefined || start === "";
  };
  // With `start`, reads leave the file position alone. On macOS, /dev/stdin shares it with the command's other reader.
  for await (const chunk of createReadStream(file, { start: 0 }) as AsyncIterable<Buffer>) {
    if (!lines.push(chunk).every(isExported)) return last;
  }
  lines.end().every(isExported);
  return last;
}
