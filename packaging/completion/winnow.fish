# Completion of winnow for fish. The candidates come from winnow itself.
function __winnow_complete
    set -l words (commandline -opc) (commandline -ct)
    set -l found ($words[1] complete $words[2..-1] 2>/dev/null)
    switch "$found[1]"
        case :files
            __fish_complete_path (string replace -r -- '^--[^=]*=' '' $words[-1])
        case :folders
            __fish_complete_directories (string replace -r -- '^--[^=]*=' '' $words[-1])
        case '*'
            printf '%s\n' $found
    end
end
complete -c winnow -f -a '(__winnow_complete)'
