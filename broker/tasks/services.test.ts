import { expect, test } from "@jest/globals";
import { type Service, Services } from "./services.ts";

function listOf(middle: Service | null): { services: Services; events: string[] } {
  const events: string[] = [];
  const named = (name: string): Service => ({
    onSession: () => void events.push(`session ${name}`),
    stop: () => void events.push(`stop ${name}`),
    close: async () => void events.push(`close ${name}`),
  });
  return { services: new Services([named("a"), middle, named("b")]), events };
}

test("services get events in order, and all stop in reverse order before the first one closes", async () => {
  const { services, events } = listOf(null);
  services.onSession();
  await services.close();
  expect(events).toEqual(["session a", "session b", "stop b", "stop a", "close b", "close a"]);
});

test("a failure during an event stops every service once, and ends the event", () => {
  const { services, events } = listOf({ onSession: (): void => services.stop() });
  services.onSession();
  services.stop();
  expect(events).toEqual(["session a", "stop b", "stop a"]);
});

test("a service that cannot stop does not keep the others running", () => {
  const { services, events } = listOf({
    stop: () => {
      throw new Error("inconsistent");
    },
  });
  expect(() => services.stop()).toThrow("inconsistent");
  expect(events).toEqual(["stop b", "stop a"]);
});
