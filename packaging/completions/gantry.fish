# gantry completion for fish: gantry completion fish | source
function __gantry_complete
    set -l words (commandline -opc) (commandline -ct)
    set -l candidates (gantry __complete -- $words[2..-1] 2>/dev/null)
    if set -q candidates[1]
        printf '%s\n' $candidates
    else
        __fish_complete_path (commandline -ct)
    end
end
complete -c gantry -f -a '(__gantry_complete)'
