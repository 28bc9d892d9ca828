#compdef gantry
# gantry completion for zsh: source <(gantry completion zsh)
_gantry() {
    local -a candidates
    candidates=("${(@f)$(gantry __complete -- "${(@)words[2,CURRENT]}" 2>/dev/null)}")
    if (( ${#candidates} == 0 )) || [[ -z "${candidates[1]}" ]]; then
        _files
    elif [[ "${candidates[1]}" == *= ]]; then
        compadd -S '' -a candidates
    else
        compadd -a candidates
    fi
}
compdef _gantry gantry
# From a directory of $fpath, zsh runs this file as the function itself.
if [[ "${funcstack[1]}" == _gantry ]]; then _gantry; fi
