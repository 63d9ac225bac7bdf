import { operations } from "#contract/acls.ts";
import type { AllowedOperation } from "../../api/cluster-state.ts";

const NOT_REPORTED = -0x8000_0000;
const ALL_BITS = Object.values(operations).reduce<number>((bits, bit) => bits | (1 << bit), 0);
const lists = new Map<number, readonly AllowedOperation[]>();

/** The operations in a response's bit set (KIP-430). Equal sets share one list. */
export function operationsOf(reported: number): readonly AllowedOperation[] | null {
  if (reported === NOT_REPORTED) return null;
  const bits = reported & ALL_BITS;
  const list = lists.get(bits) ?? Object.entries(operations).flatMap(([name, bit]) => (bits & (1 << bit) ? name : []));
  lists.set(bits, list);
  return list;
}
