#!/usr/bin/env bash
# Prints the notes of the release that version.txt names: its section of CHANGELOG.md, with links that work on other sites.
# It fails if the section's opening text is empty or too long. A rehearsal needs no section, but a workflow that a tag has started does.
#
# Usage: packaging/release-notes.sh [ADDRESS]
#
#   ADDRESS  the repository's web page, such as https://github.com/OWNER/NAME. Without it, a link becomes its text and its path

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

max_words=150
address=${1:-}
version=$(<version.txt)
heading="## $version"

fail() {
    echo "$* Below \"$heading\", say in at most $max_words words what a user can now do. Then add \"### Breaking changes\"." >&2
    exit 1
}

# before_heading PREFIX: prints its input from the first text up to the first heading that begins with PREFIX.
before_heading() {
    awk -v prefix="$1" '
        /^ *```/ { in_code = !in_code }
        !in_code && index($0, prefix) == 1 { ended = 1 }
        NF { begun = 1 }
        begun && !ended'
}

# with_absolute_links TEXT: a bracket after a letter begins an index, as in handlers[0](record), and a colon marks another site.
with_absolute_links() {
    local rest=$1 link='(^|[^[:alnum:]_])\[([^]]+)\]\(([^):[:space:]]+)\)' label path
    while [[ $rest =~ $link ]]; do
        label=${BASH_REMATCH[2]} path=${BASH_REMATCH[3]}
        [[ $path != '#'* ]] || path=CHANGELOG.md$path
        printf '%s' "${rest%%"${BASH_REMATCH[0]}"*}${BASH_REMATCH[1]}"
        if [[ -n $address ]]; then
            printf '[%s](%s)' "$label" "$address/blob/v$version/$path"
        else
            printf '%s (`%s` in the repository)' "$label" "$path"
        fi
        rest=${rest#*"${BASH_REMATCH[0]}"}
    done
    printf '%s\n' "$rest"
}

if ! grep -qxF "$heading" CHANGELOG.md; then
    [[ ${GITHUB_REF_TYPE:-} != tag ]] || fail "CHANGELOG.md has no section for $version."
    echo "CHANGELOG.md has no section for $version, so this rehearsal has no release notes." >&2
    echo "Barnabas $version."
    exit 0
fi

notes=$(awk -v heading="$heading" 'found; $0 == heading { found = 1 }' CHANGELOG.md | before_heading '## ')
# The dash of a list is no word.
words=$(before_heading '### ' <<<"$notes" | tr -s '[:space:]' '\n' | grep -c '[[:alnum:]]' || true)
[[ $words -gt 0 ]] || fail "In CHANGELOG.md, $version has no opening text."
[[ $words -le $max_words ]] || fail "In CHANGELOG.md, the opening text of $version has $words words."
with_absolute_links "$notes"
