import { expect, test } from "@jest/globals";
import { brokerConfigKeys } from "./config-keys.ts";
import { isKafkaOnlyKey, validateClusterConfig } from "./config-validation.ts";
import { FIXED_KEYS, ignoredKeysOf, TUNING_KEYS, withoutIgnoredKeys } from "./ignored-keys.ts";

test("no key that brokers implement is ignored", () => {
  const keys = [...Object.values(TUNING_KEYS).flat(), ...FIXED_KEYS.keys()];
  expect(keys.filter((key) => brokerConfigKeys.has(key))).toEqual([]);
});

test("tuning keys and fixed values are accepted, listed and removed", () => {
  const ignored = { "delete.topic.enable": "True", "num.io.threads": "8", "ssl.enabled.protocols": "TLSv1.3, TLSv1.2" };
  const config = { ...ignored, "num.partitions": "3" };
  expect(validateClusterConfig(config)).toBeNull();
  expect(ignoredKeysOf(config)).toEqual(Object.keys(ignored));
  expect(withoutIgnoredKeys(config)).toEqual({ "num.partitions": "3" });
});

test.each([
  ["delete.topic.enable", "false", "must be true; remove it, and deny the Delete operation"],
  ["allow.everyone.if.no.acl.found", "true", "must be false; remove it, and create ACLs"],
  ["ssl.enabled.protocols", "TLSv1.3", "must be TLSv1.2,TLSv1.3"],
  ["ssl.cipher.suites", "TLS_AES_256_GCM_SHA384", "remove it: listeners use"],
  ["create.topic.policy.class.name", "org.example.Policy", "cannot load Java plugins"],
  ["authorizer.class.name", "org.example.Authorizer", "set spec.authorization"],
])("%s=%s changes behaviour or security, and is rejected with advice", (key, value, advice) => {
  expect(validateClusterConfig({ [key]: value })).toContain(advice);
  expect(isKafkaOnlyKey(key)).toBe(true);
});
