import type { Command } from "commander";
import { type Candidates, LIST_CONTEXTS, LIST_PROFILES, tableOf } from "./candidates.ts";

const quoted = (text: string): string => `'${text.replaceAll(/['\\]/g, "\\$&")}'`;

function statementFor(candidates: Candidates): string {
  if (candidates === "files") return '__fish_complete_path "$current"';
  if (candidates === "contexts") return LIST_CONTEXTS;
  if (candidates === "profiles") return LIST_PROFILES;
  const fields = candidates.flatMap(({ text, description }) => [text, description]);
  return fields.length === 0 ? "true" : `printf '%s\\t%s\\n' ${fields.map(quoted).join(" ")}`;
}

const casesOf = (root: Command): string[] =>
  tableOf(root, statementFor).map(
    ({ statement, positions }) => `    case ${positions.map(quoted).join(" ")}\n      ${statement}`,
  );

export const fishScript = (root: Command): string => `function __tidemark_lookup --argument-names position current
  switch $position
${casesOf(root).join("\n")}
    case '*'
      return 1
  end
  return 0
end

function __tidemark_complete
  set -l words (commandline -opc)
  set -l current (commandline -ct)
  set -l position tidemark
  set -l before ''
  for word in $words[2..]
    # An option's value may be the name of a command.
    not string match -q -- '-*' $word; and not string match -qr -- '^--[^=]*$' $before
    and __tidemark_lookup "$position $word -" >/dev/null; and set position "$position $word"
    set before $word
  end
  if set -l parts (string match -r -- '^(--[^=]+)=(.*)' "$current")
    set -l values (__tidemark_lookup "$position $parts[2]" "$parts[3]")
    string join \\n -- $parts[2]=$values
    return
  end
  string match -qr -- '^-.' $words[-1]; and __tidemark_lookup "$position $words[-1]" "$current"; and return
  string match -q -- '-*' "$current"; and set position "$position -"
  __tidemark_lookup $position "$current"
end

complete -c tidemark -e
complete -c tidemark -f -a '(__tidemark_complete)'
`;
