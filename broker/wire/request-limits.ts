import { MalformedError } from "./malformed.ts";
import type { Reader } from "./reader.ts";

/**
 * Topics, partitions, groups and other entries of one request, and its tagged fields. A request for 100,000 partitions
 * in as many topics has 200,000. Broker ids in replica lists are not entries: no response has one result for each.
 */
export const REQUEST_ENTRIES_MAX = 250_000;
/** All strings of one request. */
export const REQUEST_TEXT_BYTES_MAX = 16 * 1024 * 1024;
/**
 * An entry's strings, counted once for each entry nested in it. Handlers and the controller repeat a topic's name for
 * each of its partitions; 100,000 partitions of a topic with the longest legal name come to 25 MB.
 */
export const REPEATED_TEXT_BYTES_MAX = 32 * 1024 * 1024;
/** Heap for one entry while its request is in flight: the decoded entry, the handler's state and its result. */
const ENTRY_HEAP_BYTES = 256;

/** Makes `reader` throw MalformedError as soon as a request exceeds a limit, before memory is allocated for it. */
export function limitRequest(reader: Reader): Reader {
  reader.entriesMax = REQUEST_ENTRIES_MAX;
  reader.textBytesMax = REQUEST_TEXT_BYTES_MAX;
  return reader;
}

/**
 * Estimates the heap that the request which `reader` has decoded needs until it is answered.
 * @throws MalformedError when the request repeats more text than is allowed.
 */
export function decodedBytesOf({ entries, textBytes, repeatedTextBytes }: Reader): number {
  if (repeatedTextBytes > REPEATED_TEXT_BYTES_MAX) {
    throw new MalformedError(`names of more than ${REPEATED_TEXT_BYTES_MAX} bytes, counted for each nested entry`);
  }
  return entries * ENTRY_HEAP_BYTES + 2 * textBytes;
}
