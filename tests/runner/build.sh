# Part of test.sh: the build, and the checks of the sources.

# check NAME COMMAND...: its output is shown only when it fails, and its failure counts as a failed test.
check() {
    local name=$1 log="$results/$1.log" started=$SECONDS
    shift
    if within 1200 "$@" >"$log" 2>&1; then
        note "ok      $name ($((SECONDS - started)) s)"
        return 0
    fi
    total_failed=$((total_failed + 1))
    note "FAILED  $name ($((SECONDS - started)) s)"
    tail -n 60 "$log"
    return 1
}

# Writes a solution with only the selected projects, so that nothing else is built, and prints its path.
selected_solution() {
    local project path=artifacts/Selected.slnx
    {
        echo '<Solution>'
        for project in "${projects[@]}"; do echo "  <Project Path=\"../tests/$project/$project.csproj\" />"; done
        echo '</Solution>'
    } >$path
    echo $path
}

build() {
    local target=$solution flags=()
    # Projects outside a solution would otherwise lose its configuration.
    if [[ ${#names[@]} -gt 0 || -n $only_cheap ]] || has_parts; then target=$(selected_solution) flags+=(-p:ShouldUnsetParentConfigurationAndPlatform=false); fi
    if [ $tier = quick ]; then
        # The higher tiers check what these flags skip. With the commit in its version, every project would be compiled again after every commit.
        flags+=(-p:EnableNETAnalyzers=false -p:EnforceCodeStyleInBuild=false)
        flags+=(-p:EnableSourceControlManagerQueries=false -p:EnableSourceLink=false -p:EmbedUntrackedSources=false)
        if [ -z "$is_strict" ]; then flags+=(-p:GenerateDocumentationFile=false -p:Features=run-nullable-analysis=never); fi
    elif ! has_parts; then
        flags+=(-p:Analyze=true)
    fi
    note "building $([ $target = $solution ] && echo $solution || echo "${projects[*]}")"
    # Twice, because a package source may be out of reach for a moment.
    check restore bash -c 'dotnet restore "$0" || dotnet restore "$0"' $target || finish
    # Optimized, which the simulations need, but with the assertions of a debug build.
    check build dotnet build $target --no-restore --configuration "$configuration" --verbosity quiet -p:Optimize=true "${flags[@]}" || finish
}

precompile() {
    within 600 bash tests/runner/precompile.sh "$flavour" >"$results/precompile.log" 2>&1 ||
        note "not compiled ahead of time, so the tests take longer: see $results/precompile.log"
}

check_sources() {
    # Pays off only for a whole run. Beside the checks, which use one core.
    if [ ${#names[@]} -eq 0 ]; then precompile & fi
    # The build has checked the style; loading the solution once more for the rest would take two minutes.
    check format dotnet format whitespace --folder . --include benchmarks/ samples/ src/ tests/ tools/ --verify-no-changes
    wait
}
