# Part of simulate.sh: runs "all" under dotnet-coverage, and lists the lines of replication, the controller and the coordinators that no seed has fully run.

read_options "minutes first jobs" "${@:2}"

tool_version=18.12.0
tool=artifacts/dotnet-coverage/$tool_version
sources='src/Barnabas\.(Broker/(Partitions|Replication|Coordinators|Groups|Transactions|Sharing|ShareState)|Metadata/Control|Coordination/(Groups|Runtime|Transactions|Sharing|ShareState))/'
report=artifacts/unreached.txt
export DOTNET_COVERAGE_TELEMETRY_OPTOUT=1 DOTNET_COVERAGE_NOLOGO=1

[ -d $tool ] || dotnet tool install dotnet-coverage --version $tool_version --tool-path $tool || exit
begin_work
build_simulators
# Instrumenting the copies works on every platform, unlike the tool's profiler.
cat >"$work/settings.xml" <<XML
<Configuration><CodeCoverage>
  <EnableDynamicManagedInstrumentation>false</EnableDynamicManagedInstrumentation>
  <ModulePaths><Include><ModulePath>.*Barnabas\.(Broker|Metadata|Coordination)\.dll$</ModulePath></Include></ModulePaths>
</CodeCoverage></Configuration>
XML
INSTRUMENTED_SIMULATORS=$work/bin $tool/dotnet-coverage collect --settings "$work/settings.xml" --include-files "$work/bin/Barnabas.*.dll" \
    --output-format cobertura --output "$work/coverage.xml" -- bash simulate.sh all "${@:2}"
status=$?
[ -s "$work/coverage.xml" ] || exit 1
cp "$work/coverage.xml" artifacts/coverage.cobertura.xml

# A line appears once for each method and lambda on it. It counts as partly run if any of them has left something out.
SOURCES=$sources awk -F '"' -v report=$report '
    function attribute(name,    i) { for (i = 1; i < NF; i += 2) if ($i ~ " " name "=$") return $(i + 1) }
    /<class / {
        file = attribute("filename")
        file = match(file, ENVIRON["SOURCES"]) ? substr(file, RSTART) : ""
        if (file != "" && !(file in known)) { known[file]; files[++count] = file }
    }
    /<line / && file != "" {
        key = file ":" attribute("number")
        has_code[key]
        if (attribute("hits") != "0") ran[key]
        if (attribute("hits") == "0" || attribute("condition-coverage") ~ /^[0-9][0-9]?(\.[0-9]*)?%/) gap[key]
    }
    END {
        printf "" >report
        for (f = 1; f <= count; f++) {
            split(files[f], parts, "/")
            folder = parts[2] "/" parts[3]
            for (number = 1; (getline text <files[f]) > 0; number++) {
                key = files[f] ":" number
                sub(/^ +/, "", text)
                if (!(key in has_code) || text ~ /^[{}]$/) continue
                lines[folder]++
                if (!(key in gap)) continue
                if (key in ran) partly[folder]++; else never[folder]++
                print key ": " (key in ran ? "partly" : "never") ": " text >report
            }
            close(files[f])
        }
        for (folder in lines) printf "%-36s %5d lines, %4d never run, %4d partly\n", folder, lines[folder], never[folder], partly[folder]
        if (count == 0) { print "The tool has measured nothing."; exit 1 }
    }' "$work/coverage.xml" >"$work/summary" || status=1
echo
sort "$work/summary"
sort -t : -k 1,1 -k 2,2n -o $report $report
echo "The lines are in $report."
exit $status
