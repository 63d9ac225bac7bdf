import { object, whole } from "../base/shape.ts";

/** The possibly committed records that one broker has set aside (docs/adr/0053). */
export interface SetAsideSummary {
  readonly copies: number;
  readonly sizeBytes: number;
}

export const setAsideSummary = object({ copies: whole(1), sizeBytes: whole(0) });

export const isSameSummary = (a: SetAsideSummary | undefined, b: SetAsideSummary | undefined): boolean =>
  a?.copies === b?.copies && a?.sizeBytes === b?.sizeBytes;
