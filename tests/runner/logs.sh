# Part of test.sh: reads what xUnit's runner printed.

# "passed failed skipped" of a log. A run that ends badly or has no tests counts as a failure, whatever its summary says.
count() {
    awk '
        /^exit code / { code = $3 }
        / Total: .* Failed: / {
            for (i = 1; i < NF; i++) { value = $(i + 1); sub(",", "", value); n[$i] = value }
        }
        END {
            if (n["Total:"] + 0 == 0) { print "0 1 0"; exit }
            failed = n["Failed:"] + n["Errors:"]
            if (!failed && code) failed = 1
            print n["Total:"] - n["Failed:"] - n["Skipped:"] - n["Run:"], failed, n["Skipped:"] + 0
        }' "$1"
}

# The failures of a log that a slow or busy machine can cause, as "times method": a theory fails once for each row. They are a wait that ran out and a
# busy port. A wrong value is never among them, because a race that loses records seldom repeats.
failures_of_the_machine() {
    awk '
        /\[FAIL\]$/ {
            method = $1
            sub(/[(<].*/, "", method)
            getline
            if (/^ +(Class|Collection|Assembly) fixture type .* threw in /) getline
            sub(/^[ -]+/, "")
            if (/^(System\.|Barnabas\.Client\.Errors\.Kafka)TimeoutException : / ||
                /^System\.(Operation|Threading\.Tasks\.Task)CanceledException : / ||
                /^System\.IO\.IOException : A request timed out waiting for its response\.$/ ||
                /^System\.Net\.Sockets\.SocketException : Address already in use/) print method
        }' "$1" | sort | uniq -c
}

# Whether the run got to its end.
has_summary() { grep -q ' Total: .* Failed: ' "$1"; }

ended_normally() { has_summary "$1" && grep -q '^exit code [01]$' "$1"; }

show_failures() {
    if has_summary "$1"; then
        # A failed test begins with its name and [FAIL]; what it says is indented below.
        awk '/\[FAIL\]|Cleanup Failure|\[FATAL ERROR\]/ { on = 1 } /\[SKIP\]|^ *Finished:/ { on = 0 } on' "$1" | head -n 400
    else
        echo "    no tests, or no summary of them: a crash, or the time limit"
        tail -n 60 "$1"
    fi
}

# show_slowest XML...: the methods that took longest, with the rows of a theory added up. A crashed project has no such file.
show_slowest() {
    [ -e "$1" ] || return 0
    printf '\nThe slowest tests:\n'
    LC_ALL=C awk -v RS='<' -F '"' '
        function attribute(name,    i) { for (i = 1; i < NF; i += 2) if ($i == " " name "=") return $(i + 1) }
        /^test / { seconds[attribute("type") "." attribute("method")] += attribute("time") }
        END { for (method in seconds) printf "%7.1f s  %s\n", seconds[method], method }' "$@" | LC_ALL=C sort -rn | sed -n 1,10p
}

# The skipped tests of some logs, as "method: reason".
skips() {
    awk '/\[SKIP\]$/ { method = $1; sub(/[(<].*/, "", method); getline; sub(/^ +/, ""); print method ": " $0 }' "$@"
}

# Each skip that no line of tests/allowed-skips.txt begins like counts as a failed test. That includes second runs, where a failed test might skip.
refuse_unlisted_skips() {
    local unlisted
    unlisted=$(skips "$results"/*.Tests*.log | awk '
        FILENAME != "-" { if ($0 !~ /^(#|$)/) allowed[$0]; next }
        { for (line in allowed) if (index($0, line) == 1) next; print }' tests/allowed-skips.txt -)
    [ -n "$unlisted" ] || return 0
    total_failed=$((total_failed + $(wc -l <<<"$unlisted")))
    printf '\nFAILED  These tests were skipped, but are not in tests/allowed-skips.txt:\n'
    sort -u <<<"$unlisted" | sed 's/^/    /' | head -n 100
}
