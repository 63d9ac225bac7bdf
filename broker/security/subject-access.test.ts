import { expect, test } from "@jest/globals";
import { type RegistryAccess, topicOfSubject } from "#contract/registry.ts";
import { TestBroker } from "../testing/test-broker.ts";
import type { AuthorizationMode } from "./access-control.ts";
import { subjectAccessOf } from "./subject-access.ts";

function producerOfOrders(mode: AuthorizationMode): { access: RegistryAccess; denials(): number } {
  const broker = new TestBroker({ authorization: { superUsers: [], mode } });
  const caller = { principal: "User:alice", host: "10.0.0.1" };
  const topic = { resourceType: "TOPIC", resourceName: "orders", patternType: "LITERAL" } as const;
  const acl = { ...topic, ...caller, operation: "WRITE", permission: "ALLOW" } as const;
  broker.apply({ security: { decoyKey: "d", users: [], acls: [acl] } });
  return {
    access: subjectAccessOf(broker.context, caller, () => null),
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

test.each([
  ["without authorization", {}],
  ["in mode Report", { authorization: { superUsers: [], mode: "Report" } }],
  ["for a superuser", { authorization: { superUsers: ["User:admin"], mode: "Enforce" } }],
] as const)("a call for a tenant has exactly the ACLs that it carries, also %s", (_, options) => {
  const caller = { principal: "User:admin", host: "" };
  const prefix = { resourceType: "TOPIC", resourceName: "a.", patternType: "PREFIXED" } as const;
  const condition = { namespace: "a", prefix: "a." };
  const acls = [{ ...prefix, ...caller, operation: "WRITE", permission: "ALLOW", condition }] as const;
  const tenant = { namespace: "a", acls };
  const access = subjectAccessOf(new TestBroker(options).context, { ...caller, tenant }, () => "a");
  expect([access.may("Write", "a.orders-value"), access.sees("a.orders-value")]).toEqual([true, true]);
  expect([access.may("Write", "b.orders-value"), access.sees("b.orders-value")]).toEqual([false, false]);
  expect([access.may("Delete", "a.orders-value"), access.mayAlterCluster]).toEqual([false, false]);
});
