# Part of test.sh: which test projects run. The first tier is what Barnabas.slnx lists; tests/All.slnx has every project.

# The test projects of a solution. The longest come first, or one of them would end alone.
projects_of() {
    local all part
    all=$(sed -nE 's#.*/([^/]+\.Tests)\.csproj".*#\1#p' "$1")
    {
        for part in Interop Broker Samples Packages Storage Platforms EndToEnd Apache Differential Tools ZooKeeper Client; do grep "\.$part\." <<<"$all"; done
        echo "$all"
    } | awk '!seen[$0]++'
}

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
