import { describe, expect, test } from "@jest/globals";
import { withMinIsr } from "../min-isr.ts";
import { ids, rowWith } from "../testing/rows.ts";
import { settleMembership } from "./elr.ts";

describe("eligible leader replicas", () => {
  test("the ELR is empty while enough replicas are in sync", () => {
    const row = rowWith({ isr: ids(1), elr: ids(2), lost: ids(3) });
    expect(settleMembership(row, { isr: ids(1, 2) })).toEqual({ isr: ids(1, 2), elr: [], lost: [] });
  });

  test("a replica that leaves an ISR that falls below its minimum stays eligible", () => {
    expect(settleMembership(rowWith(), { isr: ids(2) })).toEqual({ isr: ids(2), elr: ids(1, 3), lost: [] });
  });

  test("a replica that left before the ISR fell below its minimum is not eligible", () => {
    const row = rowWith({ isr: ids(1, 2) });
    expect(settleMembership(row, { isr: ids(2) })).toEqual({ isr: ids(2), elr: ids(1), lost: [] });
  });

  test("the last ISR member joins the ELR when it dies", () => {
    const row = rowWith({ isr: ids(3), elr: ids(1), minIsr: 2 });
    expect(settleMembership(row, { isr: [] })).toEqual({ isr: [], elr: ids(1, 3), lost: [] });
    expect(settleMembership(rowWith({ isr: ids(3), minIsr: 1 }), { isr: [] })).toEqual({
      isr: [],
      elr: ids(3),
      lost: [],
    });
  });

  test("a replica that rejoins the ISR leaves the ELR", () => {
    const row = rowWith({ isr: ids(1), elr: ids(2, 3), minIsr: 3 });
    expect(settleMembership(row, { isr: ids(1, 2) })).toEqual({ isr: ids(1, 2), elr: ids(3), lost: [] });
  });

  test("a replica that lost its page cache leaves ISR and ELR, and is listed as lost", () => {
    const row = rowWith({ isr: [], elr: ids(1, 2) });
    expect(settleMembership(row, { isr: [], notWhole: ids(2) })).toEqual({ isr: [], elr: ids(1), lost: ids(2) });
  });

  test("a replica that lost its page cache without being eligible is not listed as lost", () => {
    const row = rowWith({ isr: [], elr: ids(1) });
    expect(settleMembership(row, { isr: [], notWhole: ids(3) })).toEqual({ isr: [], elr: ids(1), lost: [] });
  });

  test("a replica that returns with another disk leaves every list, even as the last member", () => {
    const row = rowWith({ isr: [], elr: [], lost: ids(2) });
    expect(settleMembership(row, { isr: [], gone: ids(2) })).toEqual({ isr: [], elr: [], lost: [] });
    expect(settleMembership(rowWith({ isr: ids(1), minIsr: 1 }), { isr: ids(1), gone: ids(1) }).isr).toEqual([]);
  });

  test("a lost replica that catches up and joins the ISR is no longer lost", () => {
    const row = rowWith({ isr: ids(1), lost: ids(2), minIsr: 3 });
    expect(settleMembership(row, { isr: ids(1, 2) })).toEqual({ isr: ids(1, 2), elr: [], lost: [] });
  });
});

describe("a change of minIsr", () => {
  test("leaves no eligible replica outside the ISR", () => {
    const row = rowWith({ isr: ids(1), elr: ids(2), lost: ids(3) });
    expect(withMinIsr(row, 1)).toMatchObject({ minIsr: 1, isr: ids(1), elr: [], lost: [] });
  });

  test("keeps them while the ISR is below the new minimum too", () => {
    const row = rowWith({ isr: ids(1), elr: ids(2), lost: ids(3) });
    expect(withMinIsr(row, 3)).toMatchObject({ minIsr: 3, elr: ids(2), lost: ids(3) });
  });

  test("keeps the ELR while the ISR is empty: nothing can be committed meanwhile", () => {
    const row = rowWith({ isr: [], elr: ids(2), lost: ids(3) });
    expect(withMinIsr(row, 1)).toMatchObject({ minIsr: 1, elr: ids(2), lost: ids(3) });
  });
});
