# Turns the figures of compare.sh into Markdown, after figures.awk. The sides are ours and peer.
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
    label["backlog"] = "a queue's backlog"
    label["backlog-bad"] = "a backlog in which every thousandth job fails"
}

function title(scenario) { return scenario in label ? label[scenario] : scenario }

function is_paced(scenario) { return scenario ~ /^(e2e|members|queue|groups)-/ }

function row(heading, scenario, figure, unit,    ours, theirs) {
    ours = median("ours" SUBSEP scenario SUBSEP figure)
    theirs = median("peer" SUBSEP scenario SUBSEP figure)
    printf "| %s | %s | %s | %s |\n", heading, quantity(ours, unit), quantity(theirs, unit), (theirs > 0 ? number(ours / theirs) : "")
}

END {
    print "| | Barnabas | " peer " | ratio |"
    print "|---|---|---|---|"
    row(nodes == 1 ? "from start to listening, of an empty broker" : "from start to listening", "start", "us", "us")
    row(nodes == 1 ? "memory of an empty, idle broker" : "memory of all idle nodes", "idle", "MB", " MB")
    if ("produce-tiny" in seen) row("CPU for a small produce request", "produce-tiny", "CPU us/request", "us")
    if (!scenario_count) exit

    print "\n| scenario | figure | Barnabas | " peer " | ratio |"
    print "|---|---|---|---|---|"
    for (i = 1; i <= scenario_count; i++) {
        scenario = scenarios[i]
        unit_of_work = scenario ~ /^(queue-|groups-|backlog)/ ? "settled record" : "request"
        row(title(scenario) " | CPU per " unit_of_work, scenario, "CPU us/request", "us")
        if (is_paced(scenario)) row("| p99 latency", scenario, "p99 us", "us")
        else if (scenario ~ /^backlog/) row("| settled records a second", scenario, "requests/s", "")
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
