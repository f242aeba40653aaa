# Turns the figures of compare.sh into Markdown. A line has the side (ours or peer), the scenario, the figure and its value in one round.
# Variables: peer, the name of the other side; nodes, the size of each cluster.

BEGIN {
    label["produce-tiny"] = "100 B produce, 50 connections"
    label["produce-16k"] = "16 KiB produce, 4 connections, 5 in flight"
    label["produce-1m"] = "1 MiB produce, 4 connections, 2 in flight"
    label["fetch"] = "fetch, 1 MiB at a time"
    label["e2e-10k"] = "100 B end to end, 10,000 a second"
    label["e2e-2k"] = "100 B end to end, 2,000 a second"
    label["e2e-16k"] = "16 KiB end to end, 2,000 a second"
    label["e2e-1m"] = "1 MiB end to end, 80 a second"
    label["queue-1"] = "1 share consumer"
    label["queue-16"] = "16 share consumers"
    label["queue-100"] = "100 share consumers"
    label["groups-1k"] = "1,000 share groups"
}

{
    if ($2 != "start" && $2 != "idle" && !($2 in seen)) scenarios[seen[$2] = ++scenario_count] = $2
    key = $1 SUBSEP $2 SUBSEP $3
    values[key, ++count[key]] = $4 + 0
}

function median(key,    n, i, j, sorted) {
    n = count[key]
    for (i = 1; i <= n; i++) {
        for (j = i; j > 1 && sorted[j - 1] > values[key, i]; j--) sorted[j] = sorted[j - 1]
        sorted[j] = values[key, i]
    }
    return (sorted[int((n + 1) / 2)] + sorted[int(n / 2) + 1]) / 2
}

# Two or three digits: the rounds do not agree on more.
function number(value,    unit, text) {
    if (value < 9.95) return sprintf(value < 0.0095 ? "%.3f" : value < 0.995 ? "%.2f" : "%.1f", value)
    for (unit = 1; value / unit >= 1000; unit *= 10) continue
    text = sprintf("%d", int(value / unit + 0.5) * unit)
    return length(text) > 3 ? substr(text, 1, length(text) - 3) "," substr(text, length(text) - 2) : text
}

function quantity(value, unit) {
    if (unit != "us") return number(value) unit
    return value < 999.5 ? number(value) " µs" : value < 999500 ? number(value / 1000) " ms" : number(value / 1000000) " s"
}

function title(scenario) { return scenario in label ? label[scenario] : scenario }

function is_paced(scenario) { return scenario ~ /^(e2e|members|queue|groups)-/ }

function row(heading, scenario, figure, unit,    ours, theirs) {
    ours = median("ours" SUBSEP scenario SUBSEP figure)
    theirs = median("peer" SUBSEP scenario SUBSEP figure)
    printf "| %s | %s | %s | %s |\n", heading, quantity(ours, unit), quantity(theirs, unit), (theirs > 0 ? number(ours / theirs) : "")
}

# A side that still gets cheaper from round to round is probably still compiling, which flatters the other.
function warn_if_cold(side, name, scenario,    key) {
    key = side SUBSEP scenario SUBSEP "CPU us/request"
    if (count[key] > 1 && values[key, count[key]] < 0.75 * median(key))
        printf "%s: in the last round %s needed a quarter less CPU than its median. Try a longer --warm-up.\n", scenario, name >"/dev/stderr"
}

END {
    print "| | Barnabas | " peer " | ratio |"
    print "|---|---|---|---|"
    row("from start to listening", "start", "us", "us")
    row(nodes == 1 ? "memory of an idle broker" : "memory of all idle nodes", "idle", "MB", " MB")
    if ("produce-tiny" in seen) row("CPU for a small produce request", "produce-tiny", "CPU us/request", "us")
    if (!scenario_count) exit

    print "\n| scenario | figure | Barnabas | " peer " | ratio |"
    print "|---|---|---|---|---|"
    for (i = 1; i <= scenario_count; i++) {
        scenario = scenarios[i]
        unit_of_work = scenario ~ /^(queue|groups)-/ ? "settled record" : "request"
        row(title(scenario) " | CPU per " unit_of_work, scenario, "CPU us/request", "us")
        if (is_paced(scenario)) row("| p99 latency", scenario, "p99 us", "us")
        else if (scenario ~ /^(produce-tiny|connect)$/) row("| requests a second", scenario, "requests/s", "")
        else row("| throughput", scenario, "MB/s", " MB/s")
        if (scenario ~ /^e2e-/) row("| p99.9 latency", scenario, "p99.9 us", "us")
        if (scenario ~ /^groups-/) row("| resident memory", scenario, "RSS MB", " MB")
    }

    # These stand apart, because each side carries another load.
    for (i = 1; i <= scenario_count; i++) {
        if (is_paced(scenarios[i])) continue
        if (!saturated++) print "\n| p99 latency at saturation | Barnabas | " peer " | ratio |\n|---|---|---|---|"
        row(title(scenarios[i]), scenarios[i], "p99 us", "us")
    }
    for (i = 1; i <= scenario_count; i++) {
        warn_if_cold("ours", "Barnabas", scenarios[i])
        warn_if_cold("peer", peer, scenarios[i])
    }
}
