# Turns the figures of flushed.sh into Markdown, after figures.awk.

BEGIN {
    label["one-tiny"] = "1 producer, 100 B"
    label["one-16k"] = "1 producer, 16 KiB"
    label["produce-tiny"] = "50 producers, 100 B, 10 partitions"
    label["shared-tiny"] = "50 producers, 100 B, 1 partition"
    label["fifty-16k"] = "50 producers, 16 KiB, 10 partitions"
    label["produce-16k"] = "4 producers with 5 requests in flight, 16 KiB"
    label["produce-1m"] = "4 producers with 2 requests in flight, 1 MiB"
    label["e2e-200"] = "end to end, 200 records a second"
    label["commits"] = "offset commits of 50 groups"
    label["transactions"] = "transactions of 16 producers"
}

function row(heading, scenario, figure, unit,    ours, theirs, theirs_flushed) {
    ours = median("ours-flushed" SUBSEP scenario SUBSEP figure)
    theirs = median("peer-unflushed" SUBSEP scenario SUBSEP figure)
    theirs_flushed = median("peer-flushed" SUBSEP scenario SUBSEP figure)
    printf "| %s | %s | %s | %s | %s | %s | %s |\n", heading, quantity(ours, unit), quantity(median("ours-unflushed" SUBSEP scenario SUBSEP figure), unit),
        quantity(theirs, unit), number(ours / theirs), quantity(theirs_flushed, unit), number(ours / theirs_flushed)
}

END {
    print "| load | Barnabas | Barnabas, unflushed | Apache Kafka | ratio | Apache Kafka, flushed | ratio |"
    print "|---|---|---|---|---|---|---|"
    for (i = 1; i <= scenario_count; i++) {
        scenario = scenarios[i]
        title = scenario in label ? label[scenario] : scenario
        if (scenario ~ /^e2e-/) {
            row(title ": p50", scenario, "p50 us", "us")
            row(title ": p99", scenario, "p99 us", "us")
        } else {
            row(title, scenario, "requests/s", "/s")
        }
    }
    print "\nThe disk alone needs " quantity(median("disk" SUBSEP "idle" SUBSEP "us"), "us") " to append a small record and flush it."
    for (i = 1; i <= scenario_count; i++) warn_if_cold("peer-unflushed", "Apache Kafka", scenarios[i])
}
