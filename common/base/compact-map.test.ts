import { expect, test } from "@jest/globals";
import { CompactMap } from "./compact-map.ts";

test("behaves as a Map does through every sequence of five changes to three keys", () => {
  for (let sequence = 0; sequence < 6 ** 5; sequence++) {
    const [compact, plain] = [new CompactMap<number, number>(), new Map<number, number>()];
    const histories = [compact, plain].map((map) =>
      Array.from({ length: 5 }, (_, step) => {
        const change = Math.floor(sequence / 6 ** step) % 6;
        const result = change < 3 ? map.set(change, step).size : map.delete(change - 3);
        return [result, map.size, map.get(0), map.has(1), [...map], [...map.keys()], [...map.values()]].join("|");
      }).join("\n"),
    );
    expect(histories[0]).toBe(histories[1]);
  }
});
