# Part of test.sh: the parts of the storm. tests/storm-parts.txt says which tests each has.

storm_parts() {
    awk '/^[a-z]/ { print $1 } END { print "rest" }' tests/storm-parts.txt
}

# choose_parts NAME,...: adds them to the parts that run.
choose_parts() {
    local name
    while IFS= read -r name; do
        grep -qFx -e "$name" <<<"$(storm_parts)" || refuse "The storm has no part \"$name\"."
        [[ " ${parts[*]} " != *" $name "* ]] || refuse "The part $name is named twice."
        parts+=("$name")
    done < <(tr , '\n' <<<"$1")
}

has_parts() { [ ${#parts[@]} -gt 0 ]; }

# part_filter PART PROJECT: prints the runner's arguments for the part's tests of that project, one on a line. Fails if the part has none.
# Every pattern of an earlier part is excluded, so no test runs twice.
part_filter() {
    awk -v part="$1" -v project="$2" '
        /^[a-z]/ { if (is_ours) exit; is_ours = ($1 == part); next }
        "Barnabas." $1 ".Tests" == project {
            if (is_ours) is_listed = 1; else if (NF == 1) is_taken = 1
            for (i = 2; i <= NF; i++) printf "%s\n%s\n", (is_ours ? "-method" : "-method-"), $i
        }
        END { exit (is_taken || (is_ours && !is_listed)) }' tests/storm-parts.txt
}

projects_of_parts() {
    local project part
    for project in $(projects_of tests/All.slnx); do
        for part in "${parts[@]}"; do
            part_filter "$part" "$project" >/dev/null || continue
            echo "$project"
            break
        done
    done
}

# run_part NAME: in a subshell, because a part has its own projects, logs and totals.
run_part() (
    parts=("$1") results=$results/$1
    projects=($(projects_of_parts))
    mkdir -p "$results"
    rm -f "$results"/*.{log,xml}
    note "running the part $1"
    run_tests
    finish
)

# A failed part does not stop the later ones.
run_parts() {
    local part outcome started outcomes=() status=0
    for part in "${parts[@]}"; do
        started=$SECONDS outcome='ok     '
        run_part "$part" || outcome='FAILED ' status=1
        outcomes+=("$outcome $part ($((SECONDS - started)) s)")
    done
    if [ ${#parts[@]} -gt 1 ]; then printf '%s\n' '' 'The parts:' "${outcomes[@]}"; fi
    return $status
}

starts_processes() { [ "$(selected_of_first_tier | wc -l)" -lt ${#projects[@]} ]; }

# is_needed PACKAGE: whether a project of the chosen parts uses that package of Debian, conda-forge or npm. Any other run needs all packages.
is_needed() {
    local users
    has_parts || return 0
    case $1 in
        liblz4-1) return 0 ;;
        chromium) users='Console.EndToEnd|Site' ;;
        prometheus | oidc-provider) users=Console.EndToEnd ;;
        postgresql | mariadb-server-core) users=Outbox.EndToEnd ;;
        logrotate | zsh | fish) users=Tools.EndToEnd ;;
        original-awk) users=Scripts ;;
        python3-kazoo) users=Servers.EndToEnd ;;
        krb5-* | *-gssapi* | xfsprogs) users=Interop ;;
        seaweedfs | azurite) users='Interop|Servers.EndToEnd' ;;
        nodejs) users='Interop|Servers.EndToEnd|Console.EndToEnd|Site' ;;
        wine* | qemu-* | *-arm64-cross) users=Platforms ;;
        zip) users='Platforms|Kubernetes' ;;
        kubernetes-* | etcd | bubblewrap | buildah | debootstrap | docker-registry | skopeo) users=Kubernetes ;;
        *) starts_processes; return ;;
    esac
    [[ ${projects[*]} =~ ($users)\.Tests ]]
}

# What a project of the part did not run, as "name: reason".
skips_of_project() {
    local log=$results/$1.log
    if [ ! -e "$log" ]; then
        echo "$1: Not started."
        return
    fi
    skips "$log" | sed -E 's/^[^ ]*\.([^. ]+\.[^. ]+: )/\1/'
    has_summary "$log" || echo "$1: Its run did not finish."
}

# One line, with the first three names for each reason. The logs have all of them.
show_skips_of_part() {
    local project
    for project in "${projects[@]}"; do skips_of_project "$project"; done | awk -v part="$(IFS=,; echo "${parts[*]}")" '
        seen[$0]++ { next }
        {
            name = substr($1, 1, length($1) - 1)
            reason = substr($0, length($1) + 2)
            if (++count[reason] == 1) { reasons[++n] = reason; names[reason] = name }
            else if (count[reason] <= 3) names[reason] = names[reason] ", " name
        }
        END {
            printf "The part %s skipped%s", part, (n ? "" : " nothing.")
            for (i = 1; i <= n; i++) {
                more = count[reasons[i]] - 3
                printf "%s %s%s (%s)", (i > 1 ? ";" : ""), names[reasons[i]], (more > 0 ? " and " more " more" : ""), reasons[i]
            }
            print ""
        }'
}
