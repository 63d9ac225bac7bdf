import { expect, test } from "@jest/globals";
import type { RegistryAccess } from "#contract/registry.ts";
import { TestBroker } from "../testing/test-broker.ts";
import type { AuthorizationMode } from "./access-control.ts";
import { subjectAccessOf, topicOfSubject } from "./subject-access.ts";

function producerOfOrders(mode: AuthorizationMode): { access: RegistryAccess; denials(): number } {
  const broker = new TestBroker({ authorization: { superUsers: [], mode } });
  const caller = { principal: "User:alice", host: "10.0.0.1" };
  const topic = { resourceType: "TOPIC", resourceName: "orders", patternType: "LITERAL" } as const;
  const acl = { ...topic, ...caller, operation: "WRITE", permission: "ALLOW" } as const;
  broker.apply({ security: { decoyKey: "d", users: [], acls: [acl] } });
  return {
    access: subjectAccessOf(broker.context.access, caller),
    denials: () => broker.lines.filter(({ message }) => message.startsWith("authorization")).length,
  };
}

test.each([
  ["orders-value", "orders"],
  ["orders-key", "orders"],
  ["orders-key-value", "orders-key"],
  [":.staging:orders-value", "orders"],
  ["orders-com.example.Order", "orders-com.example.Order"],
  ["shop/money.proto", "shop/money.proto"],
  ["-value", "-value"],
])("the subject %s follows the ACLs of the topic %s", (subject, topic) => {
  expect(topicOfSubject(subject)).toBe(topic);
});

test("a producer reads and registers its topic's subjects, and only denials of named subjects are logged", () => {
  const { access, denials } = producerOfOrders("Enforce");
  expect([access.may("Write", "orders-value"), access.may("Describe", "orders-key")]).toEqual([true, true]);
  expect([access.sees("orders-value"), access.sees("payments-value"), denials()]).toEqual([true, false, 0]);
  expect([access.may("Delete", "orders-value"), access.mayAlterCluster, denials()]).toEqual([false, false, 2]);
});

test("in authorization mode Report, everything is allowed and visible", () => {
  const { access, denials } = producerOfOrders("Report");
  expect([access.may("Delete", "payments-value"), access.sees("payments-value"), denials()]).toEqual([true, true, 1]);
});
