# Part of test.sh: runs the test projects. A test that the machine may have failed is repeated, alone.
# If every repetition passes, the test counts as passed and is listed as FLAKY.

# A project of the first tier waits half of its time. Those of the others have child processes that keep the cores busier.
if [ $tier = quick ]; then at_a_time=4; else at_a_time=2; fi
# Seconds that a test project may take, and all that runs again after a failure together.
if [ $tier = storm ]; then limit=${TEST_SECONDS:-5400}; else limit=${TEST_SECONDS:-2400}; fi
# A hang in the product looks like a busy machine, and one repetition would seldom meet the hang again.
repetitions=5

# What runs again, as "project method times", and the logs with failures that do not.
again=() failed_logs=()

# Temporary files are in memory, if 4 GiB are free there and programs may run from there.
choose_temporary_directories() {
    on_disk=${TMPDIR:-/tmp}
    in_memory=$on_disk
    if scratch=$(mktemp -d /dev/shm/barnabas.XXXX 2>/dev/null); then
        trap 'rm -rf "$scratch"' EXIT
        install -m 755 /dev/null "$scratch/probe"
        if [ -x "$scratch/probe" ] && [ "$(df -Pk "$scratch" | awk 'END { print $4 }')" -ge $((4 << 20)) ]; then in_memory=$scratch; fi
    fi
}

# run_project PROJECT LOG SECONDS [runner's arguments]. A crash or the time limit leaves a log without a summary.
# With -longRunning, that log names the test that hangs, and the seed that ordered the tests.
run_project() {
    local project=$1 log=$2 seconds=$3 temporary=$in_memory
    shift 3
    # These are about files, and keep a real disk.
    case $project in *.Storage.* | *.Broker.* | *.Testing.*) temporary=$on_disk ;; esac
    # A quarter of the first tier, which would otherwise end alone.
    if [[ $tier == quick && $project == *.Broker.* ]]; then set -- -maxThreads 1.5x "$@"; fi
    local TIMEFORMAT='took %0R s; CPU %0U s user, %0S s system'
    # In a subshell, or the time would include that of any worker that this shell has started.
    (
        time TMPDIR=$temporary within "$seconds" "artifacts/bin/$project/$flavour/$project" -noColor -noLogo -longRunning 120 -result-xml "${log%.log}.xml" "$@"
    ) >"$log" 2>&1
    echo "exit code $?" >>"$log"
}

# record PROJECT LOG: adds the results to the totals, and the machine's failures to what runs again.
record() {
    local project=$1 log=$2 passed failed skipped times method excusable=0
    read -r passed failed skipped < <(count "$log")
    total_passed=$((total_passed + passed)) total_failed=$((total_failed + failed)) total_skipped=$((total_skipped + skipped))
    if [ "$failed" -eq 0 ]; then
        note "ok      $project: $passed passed, $skipped skipped ($(sed -n 's/^took //p' "$log"))"
    else
        note "FAILED  $project: $passed passed, $failed failed, $skipped skipped"
        show_failures "$log"
        while read -r times method; do
            excusable=$((excusable + times))
            again+=("$project $method $times")
        done < <(ended_normally "$log" && failures_of_the_machine "$log")
        [ "$excusable" -eq "$failed" ] || failed_logs+=("$log")
    fi
    skips "$log" | sed 's/^[^ ]*/        skipped:/' | sort | uniq -c | sort -rn | head -n 20
}

# work PROJECT...: runs each that no other worker has taken, and prints its name when it has ended.
work() {
    local project word filter
    for project; do
        (set -o noclobber; : >"$results/$project.log") 2>/dev/null || continue
        filter=(${only_cheap:+-trait- cost=slow})
        while read -r word; do filter+=("$word"); done < <(if has_parts; then part_filter "${parts[0]}" "$project"; else named_filter "$project"; fi)
        run_project "$project" "$results/$project.log" "$limit" "${filter[@]}"
        echo "$project"
        # Interop fills the cores. Later projects leave gaps, which a further worker fills with the light ones.
        if [[ $tier == all && $project == *Interop.* ]]; then work $(selected_of_first_tier) & fi
    done
}

start_workers() {
    local worker
    # In the storm, Interop holds failovers to their documented times, which needs the machine to itself.
    if [ $tier = storm ]; then work $(printf '%s\n' "${projects[@]}" | grep -F Interop.); fi
    for ((worker = 0; worker < at_a_time; worker++)); do work "${projects[@]}" & done
}

run_projects() {
    local project recorded=0
    choose_temporary_directories
    while read -r project; do
        record "$project" "$results/$project.log"
        recorded=$((recorded + 1))
    done < <(start_workers)
    [ $recorded -eq ${#projects[@]} ] || give_up "Only $recorded of ${#projects[@]} test projects ran."
}

# repeat PROJECT METHOD NAME UNTIL: succeeds if the test passes every repetition before that second.
repeat() {
    local project=$1 method=$2 name=$3 until=$4 run left log passed failed
    for ((run = 1; run <= repetitions; run++)); do
        left=$((until - SECONDS))
        if [ $left -le 0 ]; then
            note "FAILED  no time for repetition $run of $repetitions: $method"
            return 1
        fi
        log="$results/$project.$name-$run.log"
        run_project "$project" "$log" $left -method "$method"
        read -r passed failed _ < <(count "$log")
        if [ "$failed" -gt 0 ] || [ "$passed" -eq 0 ]; then
            note "FAILED  again, alone, in repetition $run of $repetitions: $method"
            failed_logs+=("$log")
            return 1
        fi
    done
}

# Ends with the third failure that repeats itself, for then it is no accident, and when the time is over.
run_failures_again() {
    local flaky=() repeated=0 next=0 until=$((SECONDS + limit)) project method times
    while [ $next -lt ${#again[@]} ]; do
        if [ $repeated -ge 3 ] || [ $SECONDS -ge $until ]; then
            note "not run again: the other $((${#again[@]} - next))"
            break
        fi
        read -r project method times <<<"${again[next]}"
        next=$((next + 1))
        if repeat "$project" "$method" "again-$next" $until; then
            total_passed=$((total_passed + times)) total_failed=$((total_failed - times))
            flaky+=("$method")
        else
            repeated=$((repeated + 1))
        fi
    done

    if [ ${#flaky[@]} -gt 0 ]; then
        printf '\nFailed, and then passed %d times alone:\n' $repetitions
        printf 'FLAKY   %s\n' "${flaky[@]}"
    fi
}

# A build server may keep only the end of the output.
summarize_failures() {
    local log
    for log in "${failed_logs[@]}"; do
        printf '\nFAILED  %s\n' "$log"
        show_failures "$log" | cut -c 1-300 | head -n 40
    done
}
