import { expect, test } from "@jest/globals";
import { mappingRuleOf, mappingRuleProblem } from "./mapping-rule.ts";

const DN = "CN=app-Billing,OU=Payments,O=Shop";

// Each name is what SslPrincipalMapper of Kafka 4.4 returns.
test.each<[string, string, string | null]>([
  [`RULE:^CN=(?<name>[^,]+),.*$/\${name}/`, DN, "app-Billing"],
  [String.raw`RULE:^CN=app\-(.*?),.*$/$1/L`, DN, "billing"],
  ["RULE:(?i)^cn=([^,]+),.*$/$1/", DN, "app-Billing"],
  ["RULE:^(?i:cn)=(APP.*)$/$1/", DN, null],
  ["RULE:(?i)^cn=é$/a/", "CN=É", null],
  [String.raw`RULE:^CN=([\w-.]+),.*$/$1/`, DN, "app-Billing"],
  [String.raw`RULE:^CN=(\p{Alnum}+)\p{Punct}.*$/$1/`, DN, "app"],
  [String.raw`RULE:^CN=(\p{Alpha}+)$/$1/`, "CN=Zoë", null],
  [String.raw`RULE:^CN=(\p{IsLatin}+)$/$1/U`, "CN=Zoë", "ZOË"],
  [String.raw`RULE:^CN=a\sb$/x/`, "CN=a\u00a0b", null],
  ["RULE:^CN=([a-z&&[^p]]+).*$/$1/", DN, "a"],
  [String.raw`RULE:\A\QCN=app-\E([^,]++),.*\z/$1/`, DN, "Billing"],
  ["RULE:^CN=(?>.*),.*$/x/", DN, null],
  ["RULE:^(?=.*OU=Payments)CN=(?!admin)([^,]+).*$/$1/", DN, "app-Billing"],
  [String.raw`RULE:^CN=(\w+),O=\1$/$1/`, "CN=a,O=a", "a"],
  ["RULE:^CN=([^,]+)(,L=.*)?,.*$/$1$2/", DN, "app-Billing"],
  ["RULE:^(.)(.)(.)(.)(.)(.)(.)(.)(.)(.).*$/$10$11/", DN, "lC1"],
  [String.raw`RULE:^CN=.*$/\$1\\$0/`, "CN=a", String.raw`$1\CN=a`],
  ["RULE:.*/app/", DN, "appapp"],
  ["RULE:CN=(.*?)/<$1>/", "CN=a", "<>a"],
])("%s maps %s to %s, as in Kafka", (rule, subject, name) => {
  expect(mappingRuleOf(rule)(subject)).toBe(name);
});

test.each([
  ["default", "it must be DEFAULT or one RULE:"],
  ["RULE:a/b/X", "it must be DEFAULT or one RULE:"],
  ["RULE:a/b/,RULE:c/d/", "it must be DEFAULT or one RULE:"],
  ["RULE:(a/b/", "a ( has no matching )"],
  ["RULE:a)|(b/b/", "a ) has no matching ("],
  ["RULE:[a/b/", "ends inside an escape or a character class"],
  ["RULE:*a/b/", "* has nothing to repeat"],
  ["RULE:(?<a_b>.*)/b/", "a named group is (?<name>…)"],
  ["RULE:(?iu)a/b/", "the flag (?u) is not supported"],
  [String.raw`RULE:\R/b/`, String.raw`the escape \R`],
  [String.raw`RULE:\p{InGreek}/b/`, String.raw`\p{InGreek} is not supported`],
  [String.raw`RULE:(a)?\1/b/`, String.raw`the backreference \1 to a group that may not have matched`],
  ["RULE:(a*)*/b/", "* after a part that can match the empty string is not supported"],
  ["RULE:(?:CN=([^,]+),?|O=[^,]+,?)+/$1/", "one that a repetition can skip, is not supported"],
  ["RULE:(a)/$2/", "$2 refers to a group that the pattern does not have"],
  ["RULE:(a)/$name/", "$ must be followed by a group number or {name}"],
])("%s is rejected: %s", (rule, problem) => {
  expect(mappingRuleProblem(rule)).toContain(problem);
});
