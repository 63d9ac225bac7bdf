import { isTidemarkError, TidemarkError } from "../base/errors.ts";

/** Bytes of a client or another broker that break the protocol. Their connection has to be closed. */
export class MalformedError extends TidemarkError {
  constructor(what: string) {
    super("PEER_MALFORMED", what);
  }
}

/** True for a MalformedError, in any realm. */
export const isMalformed = (value: unknown): boolean => isTidemarkError(value) && value.code === "PEER_MALFORMED";
