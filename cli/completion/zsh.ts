import type { Command } from "commander";
import { LIST_CONTEXTS, LIST_PROFILES, lookupFunction, type Word } from "./candidates.ts";

const described = ({ text, description }: Word): string =>
  description === "" ? text : `${text}:${description.replaceAll("\\", "\\\\")}`;

/** The script can be sourced, or saved as `_tidemark` in a directory of `fpath`. */
export const zshScript = (root: Command): string => `#compdef tidemark
${lookupFunction(root, described)}

_tidemark() {
  local position=tidemark previous=$words[CURRENT-1] before= word kind
  local -a candidates
  for word in $words[2,CURRENT-1]; do
    # An option's value may be the name of a command.
    [[ $word != -* && ($before != --* || $before == *=*) ]] && _tidemark_lookup "$position $word" && position+=" $word"
    before=$word
  done
  compset -P 1 '--*=' && previous=\${IPREFIX%=}
  if ! { [[ $previous == -?* ]] && _tidemark_lookup "$position $previous"; }; then
    [[ $PREFIX == -* ]] && position="$position -"
    _tidemark_lookup "$position"
  fi
  [[ $kind == profiles ]] && candidates=($(${LIST_PROFILES}))
  if [[ $kind == files ]]; then
    _files
  elif [[ $kind == contexts ]]; then
    # _describe would end a name at its first colon.
    compadd -- $(${LIST_CONTEXTS})
  elif [[ $candidates[1] == *= ]]; then
    _describe tidemark candidates -S ''
  else
    _describe tidemark candidates
  fi
}

if [[ $funcstack[1] == _tidemark ]]; then _tidemark "$@"; else compdef _tidemark tidemark; fi
`;
