import { expect, test } from "@jest/globals";
import { addressText } from "#base/address-text.ts";
import { checkProtocolNames, listenerOfBroker, parseListener, planListeners } from "./listener-plan.ts";

interface Given {
  readonly listeners?: string;
  readonly advertised?: string;
  readonly bind?: string;
  readonly port?: number;
}

function plan({ listeners, advertised, bind = "127.0.0.1", port = 9092 }: Given) {
  const parsed = (list?: string) => list?.split(",").map((entry) => parseListener(entry)!);
  const flags = { listeners: parsed(listeners), advertisedListeners: parsed(advertised), bind };
  return planListeners(flags, { port, brokers: 3 });
}

test.each<[Given, string[]]>([
  [{}, []],
  [{ bind: "0.0.0.0" }, ["PLAINTEXT 0.0.0.0:9094 localhost:9094"]],
  [{ advertised: "A://my_kafka:40000" }, ["A 127.0.0.1:9094 my_kafka:40002"]],
  [{ advertised: "A://a:10,B://b:20", bind: "::" }, ["A [::]:12 a:12", "B [::]:22 b:22"]],
  [{ listeners: "a://:10,B://[::1]:13", advertised: "A://a:30" }, ["A 0.0.0.0:12 a:32", "B [::1]:15 [::1]:15"]],
])("with %j, broker 2 binds and advertises %j", (given, expected) => {
  const listeners = plan(given).map((listener) => listenerOfBroker(listener, 2));
  expect(listeners.map((one) => `${one.name} ${addressText(one.bind)} ${addressText(one.advertised)}`)).toEqual(
    expected,
  );
});

test.each<[Given, string]>([
  [{ advertised: "A://0.0.0.0:10" }, "advertises 0.0.0.0"],
  [{ advertised: "A://[::]:10" }, "advertises ::"],
  [{ listeners: "A://:10", advertised: "B://b:10" }, "B is not among the listeners"],
  [{ listeners: "A://:10,B://:12" }, "at least 3 apart"],
  [{ listeners: "A://:10,B://:20", advertised: "A://a:30,B://a:31" }, "A and B overlap"],
  [{ advertised: "A://a:65534" }, "exceed 65535"],
  [{ bind: "0.0.0.0", port: 0 }, "choose a port"],
])("%j is rejected: %s", (given, message) => {
  expect(() => plan(given)).toThrow(message);
});

test.each(["a:10", "A://a", "A://a:0", "A://a:65536", "A://a b:10", "A://::1:10", "A://[fe80::1%eth0]:10"])(
  "%s is not a listener",
  (text) => {
    expect(parseListener(text)).toBeNull();
  },
);

test("a listener's name cannot promise security that the cluster lacks", () => {
  const listeners = plan({ listeners: "sasl_ssl://:10" });
  expect(() => checkProtocolNames(listeners, { tls: false, sasl: true })).toThrow("without TLS");
  expect(() => checkProtocolNames(listeners, { tls: true, sasl: false })).toThrow("without SASL");
  expect(() => checkProtocolNames(listeners, { tls: true, sasl: true })).not.toThrow();
});
