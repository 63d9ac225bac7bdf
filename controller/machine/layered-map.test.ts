import { expect, test } from "@jest/globals";
import { SeededRandom } from "../../test/harness/random.ts";
import { LayeredMap } from "./layered-map.ts";

test("copies hold what plain maps would, whatever is done to the maps that they came from", () => {
  const random = new SeededRandom(1, "maps");
  const pairs = [{ layered: new LayeredMap(new Map<number, string>()), plain: new Map<number, string>() }];
  for (let round = 0; round < 60; round++) {
    const { layered, plain } = random.pick(pairs);
    pairs.push({ layered: new LayeredMap(layered), plain: new Map(plain) });
    for (let left = random.below(300); left > 0; left--) {
      const key = random.below(400);
      if (random.chance(0.3)) for (const map of [layered, plain]) map.delete(key);
      else for (const map of [layered, plain]) map.set(key, `${round}.${left}`);
    }
  }
  const lookUp = (map: ReadonlyMap<number, string>) => Array.from({ length: 400 }, (_, key) => map.get(key));
  for (const { layered, plain } of pairs) {
    expect([layered.size, lookUp(layered)]).toEqual([plain.size, lookUp(plain)]);
    expect([...layered].sort(([a], [b]) => a - b)).toEqual([...plain].sort(([a], [b]) => a - b));
  }
});

test("a changed key keeps its place, and a new one comes last", () => {
  const map = new LayeredMap(new Map(Object.entries({ a: "1", b: "2" })));
  map.set("c", "3");
  map.set("a", "4");
  expect([...map.values()]).toEqual(["4", "2", "3"]);
});
