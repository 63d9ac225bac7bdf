import type { Command } from "commander";
import { LIST_CONTEXTS, LIST_PROFILES, lookupFunction } from "./candidates.ts";

/** Needs neither the package bash-completion nor associative arrays, which the bash of macOS lacks. */
export const bashScript = (root: Command): string => `${lookupFunction(root, ({ text }) => text)}

_tidemark() {
  local position=tidemark current=$2 previous=$3 before= word kind candidates
  COMPREPLY=()
  # Bash splits a context's name at : and @, and replaces only its last part.
  if [[ \${COMP_LINE:0:COMP_POINT} =~ \\ --context(=|\\ +)([^\\ ]*)$ ]]; then
    local typed=\${BASH_REMATCH[2]}
    compopt +o default 2>/dev/null
    for word in $(${LIST_CONTEXTS}); do
      [[ $word == "$typed"* ]] && COMPREPLY+=("$current\${word#"$typed"}")
    done
    return 0
  fi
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
  [[ $kind == files ]] && return
  compopt +o default 2>/dev/null
  [[ $kind == profiles ]] && candidates=($(${LIST_PROFILES}))
  COMPREPLY=($(compgen -W "\${candidates[*]-}" -- "$current"))
  [[ \${COMPREPLY[0]-} == *= ]] && compopt -o nospace 2>/dev/null
  return 0
}

complete -o default -F _tidemark tidemark
`;
