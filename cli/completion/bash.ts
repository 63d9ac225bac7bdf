import type { Command } from "commander";
import { LIST_CONTEXTS, LIST_PROFILES, lookupFunction } from "./candidates.ts";

/** Needs neither the package bash-completion nor associative arrays, which the bash of macOS lacks. */
export const bashScript = (root: Command): string => `${lookupFunction(root, ({ text }) => text)}

_tidemark() {
  local position=tidemark current=$2 previous=$3 before= word kind candidates
  for word in "\${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    # An option's value may be the name of a command.
    [[ $word != -* && $before != --* && $before != [=:] ]] && _tidemark_lookup "$position $word" && position+=" $word"
    before=$word
  done
  # Bash splits --option=value into three words.
  [[ $previous == = ]] && previous=\${COMP_WORDS[COMP_CWORD-2]}
  [[ $current == = ]] && current=
  if ! { [[ $previous == -?* ]] && _tidemark_lookup "$position $previous"; }; then
    [[ $current == -* ]] && position="$position -"
    _tidemark_lookup "$position"
  fi
  COMPREPLY=()
  [[ $kind == files ]] && return
  compopt +o default 2>/dev/null
  [[ $kind == contexts ]] && candidates=($(${LIST_CONTEXTS}))
  [[ $kind == profiles ]] && candidates=($(${LIST_PROFILES}))
  COMPREPLY=($(compgen -W "\${candidates[*]-}" -- "$current"))
  [[ \${COMPREPLY[0]-} == *= ]] && compopt -o nospace 2>/dev/null
  return 0
}

complete -o default -F _tidemark tidemark
`;
