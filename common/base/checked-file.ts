import { encodeRecord, readRecord } from "./checked-record.ts";

/** The content of a small file that holds one JSON value with a checksum. `format` is the version of that value. */
export const encodeCheckedFile = (format: number, value: unknown): Uint8Array => encodeRecord(format, value);

/** Returns undefined if the content is damaged or has another format. */
export function decodeCheckedFile(format: number, content: Uint8Array): unknown {
  const record = readRecord(content, 0);
  const isValid = record.kind === "record" && record.number === format && record.end === content.length;
  return isValid ? record.value : undefined;
}

/** What a check has found wrong with a file. */
export interface FileProblem {
  readonly file: string;
  readonly problem: string;
}

export const textOf = (content: Uint8Array): string =>
  Buffer.from(content.buffer, content.byteOffset, content.length).toString();
