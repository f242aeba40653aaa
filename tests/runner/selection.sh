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

# Sets solution and projects. A name that only a higher tier has, such as Interop, selects that tier.
select_projects() {
    local name patterns=()
    for name in "${names[@]}"; do
        patterns+=(-e "$name")
        [[ $(projects_of tests/All.slnx) == *"$name"* ]] || give_up "No test project has \"$name\" in its name. There are:"$'\n'"$(projects_of tests/All.slnx | sort)"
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
