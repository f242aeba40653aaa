# Part of test.sh: which test projects run. The first tier is what Barnabas.slnx lists; tests/All.slnx has every project.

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
}
