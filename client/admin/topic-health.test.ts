import { expect, test } from "@jest/globals";
import { topicHealth } from "./topic-health.ts";

test("an offline partition does not hide that others are below min ISR", () => {
  const offline = { leader: -1, isr: [], replicas: [1, 2], minIsr: 2 };
  const alone = { leader: 0, isr: [0], replicas: [0, 1], minIsr: 2 };
  expect(topicHealth([offline], [])).toBe("1 offline");
  expect(topicHealth([offline, alone, alone], [])).toBe("1 offline, 2 below min ISR");
});
