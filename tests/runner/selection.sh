# Part of test.sh: which test projects run. The first tier is what Barnabas.slnx lists; tests/All.slnx has every project.

# A run without arguments leaves out these projects of the first tier, and the tests marked [Slow] in the others.
costly_projects='^Barnabas\.(Architecture|Budgets|Client\.(Hosting|Integration|Outbox|Schemas)|Console|Differential|Samples|Schemas|Testing|ZooKeeper)\.Tests$'

# The test projects of a solution. The longest come first, or one of them would end alone. The last ones hardly wait, so few fill the cores.
projects_of() {
    local all part
    all=$(sed -nE 's#.*/([^/]+\.Tests)\.csproj".*#\1#p' "$1")
    {
        for part in Interop Broker Samples Packages Storage Platforms EndToEnd Apache Tools Hosting Console Differential Outbox ZooKeeper Client Testing Scripts Schemas Coordination Protocol; do
            grep "\.$part\." <<<"$all"
        done
        echo "$all"
    } | awk '!seen[$0]++'
}

selected_of_first_tier() { projects_of Barnabas.slnx | grep -Fx "$(printf '%s\n' "${projects[@]}")"; }

# The classes and methods that were named, as "project pattern".
named_tests=()

projects_with_class() {
    local project
    [[ $1 =~ ^[A-Za-z0-9_]+$ ]] || return 0
    for project in $(projects_of tests/All.slnx); do
        if grep -rqw --include='*.cs' "class $1" "tests/$project"; then echo "$project"; fi
    done
}

# Replaces each name of a class or method with the names of its projects, and notes the tests in named_tests.
resolve_names() {
    local name project found pattern whole=() partial=()
    for name in "${names[@]}"; do
        if [[ $(projects_of tests/All.slnx) == *"$name"* ]]; then whole+=("$name"); fi
    done
    for name in "${names[@]}"; do
        [[ " ${whole[*]} " != *" $name "* ]] || continue
        found=$(projects_with_class "${name%%.*}")
        [ -n "$found" ] ||
            give_up "No test project has \"$name\" in its name, or such a class. The projects are:"$'\n'"$(projects_of tests/All.slnx | sort)"
        if [[ $name == *.* ]]; then pattern="*.$name"; else pattern="*.$name.*"; fi
        for project in $found; do
            # A project that is named too runs all its tests.
            if [ ${#whole[@]} -gt 0 ] && grep -qF "$(printf '%s\n' "${whole[@]}")" <<<"$project"; then continue; fi
            partial+=("$project")
            named_tests+=("$project $pattern")
        done
    done
    names=("${whole[@]}" "${partial[@]}")
}

# named_filter PROJECT: prints the runner's arguments for the named tests of that project, one on a line.
named_filter() {
    local entry
    for entry in "${named_tests[@]}"; do
        if [ "${entry%% *}" = "$1" ]; then printf '%s\n' -method "${entry#* }"; fi
    done
}

# Sets solution and projects. A name that only a higher tier has, such as Interop, selects that tier.
select_projects() {
    local name patterns=()
    resolve_names
    for name in "${names[@]}"; do
        patterns+=(-e "$name")
        if [[ $tier == quick && $(projects_of Barnabas.slnx) != *"$name"* ]]; then
            note "$name needs --all, so this run has it"
            tier=all
        fi
    done
    if [ $tier = quick ]; then solution=Barnabas.slnx; else solution=tests/All.slnx; fi
    projects=($(projects_of $solution | grep -F "${patterns[@]:-Tests}"))
    if [ -n "$only_cheap" ]; then projects=($(projects_of $solution | grep -vE "$costly_projects")); fi
    if has_parts; then projects=($(projects_of_parts)); fi
}

show_left_out() {
    printf '\nThis run left out the tests marked [Slow], and these projects:\n'
    echo "   " $(projects_of $solution | grep -E "$costly_projects" | sed -E 's/^Barnabas\.|\.Tests$//g' | sort)
    echo "./test.sh --sdk runs them too. ./test.sh --all adds other clients, Apache Kafka and killed processes."
}
