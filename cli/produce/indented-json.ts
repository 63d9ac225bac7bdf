export const INDENTED_JSON_ADVICE =
  "the input looks like indented JSON, but each line is a record; put each document on one line with `jq -c .`";

const LINE_BYTES_MAX = 1024;
const DOCUMENT_START = /^\s*(\[|(\[\s*)?\{(\s*".*[{[,])?)\s*$/;

/** Whether the line opens a JSON object or array that continues on the next line. */
export const startsIndentedJson = (line: Buffer): boolean =>
  line.length <= LINE_BYTES_MAX && DOCUMENT_START.test(line.toString());
