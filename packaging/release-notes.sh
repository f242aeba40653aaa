#!/usr/bin/env bash
# Prints the notes of the release that version.txt names: the message of its annotated tag, without the signature.
# It fails if the message is empty or too long. A rehearsal needs no tag, but a workflow that a tag has started does.
#
# Usage: packaging/release-notes.sh

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

max_words=150
version=$(<version.txt)
tag=v$version

field() { git for-each-ref --format="%($1)" "refs/tags/$tag"; }
fail() {
    echo "$* Say in at most $max_words words what a user can now do: git tag --annotate --force $tag" >&2
    exit 1
}

# For a lightweight tag, git would give the message of the commit.
if [[ ! -e .git || $(field objecttype) != tag ]]; then
    [[ ${GITHUB_REF_TYPE:-} != tag ]] || fail "The tag $tag is not annotated in this clone, so it has no release notes."
    echo "There is no annotated tag $tag, so this rehearsal has no release notes." >&2
    echo "Barnabas $version."
    exit 0
fi

message=$(field contents)
signature=$(field contents:signature)
notes=${message%"$signature"}
# The dash of a list is no word.
words=$(tr -s '[:space:]' '\n' <<<"$notes" | grep -c '[[:alnum:]]' || true)
[[ $words -gt 0 ]] || fail "The tag $tag has no release notes."
[[ $words -le $max_words ]] || fail "The release notes in the tag $tag have $words words."
echo "${notes%$'\n'}"
