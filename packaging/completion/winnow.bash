# Completion of winnow for bash. The candidates come from winnow itself.
_winnow()
{
    local line=${COMP_LINE:0:COMP_POINT} words current word about
    COMPREPLY=()
    read -ra words <<<"$line"
    [[ $line == *[[:blank:]] ]] && words+=("")
    current=${words[-1]}
    while IFS=$'\t' read -r word about; do
        case $word in
        :files) compopt -o filenames
            mapfile -t COMPREPLY < <(compgen -f -- "${current#--*=}") ;;
        :folders) compopt -o filenames
            mapfile -t COMPREPLY < <(compgen -d -- "${current#--*=}") ;;
        *) COMPREPLY+=("$word") ;;
        esac
    done < <("${words[0]}" complete "${words[@]:1}" 2>/dev/null)
    # No space after an option that takes a value.
    [[ ${#COMPREPLY[@]} == 1 && ${COMPREPLY[0]} == *= ]] && compopt -o nospace
    # bash completes only the text after the last '=' or ':'.
    if [[ $current == *[=:]* && $COMP_WORDBREAKS == *[=:]* ]]; then
        local kept=${current%"${current##*[=:]}"}
        COMPREPLY=("${COMPREPLY[@]#"$kept"}")
    fi
}
complete -F _winnow winnow
