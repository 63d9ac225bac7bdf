import { TidemarkError } from "../base/errors.ts";
import { groupName, type JavaPattern, javaPattern } from "../base/java-pattern.ts";
import { invalid, unsupported } from "../base/java-pattern-reader.ts";

/* One rule of Kafka's `ssl.principal.mapping.rules`. Source: Kafka's SslPrincipalMapper. */

/** The user name for a certificate's subject; null if the rule does not match the whole subject. */
export type MappingRule = (subject: string) => string | null;

/** `RULE:pattern/replacement/`, then L or U for lower or upper case. A slash inside is escaped. */
const RULE = /^RULE:((?:\\.|[^\\/])*)\/((?:\\.|[^\\/])*)\/([LU]?)$/;

/** @throws TidemarkError BAD_INPUT that names what is invalid or unsupported. */
export function mappingRuleOf(text: string): MappingRule {
  if (text === "DEFAULT") return (subject) => subject;
  const [, patternText = "", replacementText = "", letterCase] =
    RULE.exec(text) ??
    invalid(String.raw`it must be DEFAULT or one RULE:pattern/replacement/[LU], with \/ for a slash inside`);
  const pattern = javaPattern(patternText);
  const replacement = replacementOf(replacementText, pattern);
  const whole = new RegExp(`^(?:${pattern.source})$`, "v");
  const everywhere = new RegExp(pattern.source, "gv");
  return (subject) => {
    if (!whole.test(subject)) return null;
    // Kafka then replaces every match, not the whole subject: `.*` also matches the empty string at the end.
    const name = subject.replace(everywhere, replacement);
    return letterCase === "L" ? name.toLowerCase() : letterCase === "U" ? name.toUpperCase() : name;
  };
}

/** Why a broker cannot use the rule; null if it can. */
export function mappingRuleProblem(text: string): string | null {
  try {
    mappingRuleOf(text);
    return null;
  } catch (error) {
    if (error instanceof TidemarkError) return error.message;
    throw error;
  }
}

/** Translates a replacement of Java's `Matcher.appendReplacement` to one of `String.replace`. */
function replacementOf(text: string, pattern: JavaPattern): string {
  const reference = (group: number, written: string): string => {
    if (group > pattern.groupCount) invalid(`${written} refers to a group that the pattern does not have`);
    if (pattern.ambiguousGroups.has(group)) {
      unsupported(`${written}, a group in a lookaround or atomic group or one that a repetition can skip,`);
    }
    return group === 0 ? "$&" : `$<${groupName(group)}>`;
  };
  return text.replace(/\\(.)|\$(?:(\d+)|\{(\w+)\})?/gs, (written, escaped?: string, digits?: string, name?: string) => {
    if (escaped !== undefined) return escaped === "$" ? "$$" : escaped;
    if (name !== undefined) return reference(pattern.groupNumbers.get(name) ?? Number.POSITIVE_INFINITY, written);
    if (digits === undefined)
      return invalid("$ must be followed by a group number or {name}; write \\$ for the character");
    // Further digits belong to the number as long as that group exists.
    let length = 1;
    while (length < digits.length && Number(digits.slice(0, length + 1)) <= pattern.groupCount) length++;
    return reference(Number(digits.slice(0, length)), written) + digits.slice(length);
  });
}
