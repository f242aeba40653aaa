# Reads figures for the script after it, which prints their tables. A line has the side, the scenario, the figure and its value in one round.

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

# A side that still gets cheaper from round to round is probably still compiling, which flatters the other.
function warn_if_cold(side, name, scenario,    key) {
    key = side SUBSEP scenario SUBSEP "CPU us/request"
    if (count[key] > 1 && values[key, count[key]] < 0.75 * median(key))
        printf "%s: in the last round %s needed a quarter less CPU than its median. Try a longer warm-up.\n", scenario, name >"/dev/stderr"
}
