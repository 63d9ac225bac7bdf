import { expect, test } from "@jest/globals";
import { namesBy } from "./certificate-names.ts";

const DN = "CN=Billing,OU=Payments,O=Shop";

// The examples of Kafka's documentation are among them.
test.each<[string | null, readonly string[]]>([
  [DN, []],
  [DN, ["DEFAULT"]],
  ["Billing", ["RULE:^CN=(.*?),OU=Payments.*$/$1/"]],
  ["Billing@Shop", ["RULE:CN=(.*?),OU=(.*?),O=(.*?)/$1@$3/"]],
  ["billing", ["RULE:^CN=(.*?),.*$/$1/L"]],
  ["BILLING", ["RULE:^CN=(.*?),.*$/$1/U"]],
  [DN, ["RULE:^CN=other$/x/", "DEFAULT"]],
  ["a/b", [String.raw`RULE:^.*$/a\/b/`]],
  [null, ["RULE:Billing/x/"]],
  [null, ["RULE:^.*$/admin/"]],
  [null, ["RULE:^.*$/system:serviceaccount:a:b/"]],
  [null, ["RULE:^.*$//"]],
])("a certificate names %s by %j", (name, mapping) => {
  expect(namesBy({ mapping })(DN)).toBe(name);
});
