#!/usr/bin/env bash
# Compiles the balancer's planner of this tree and that of a commit into one program, and compares their CPU time.
# Usage: benchmarks/planner.sh [COMMIT]     (a908a13, which is release 0.4.0)
set -euo pipefail
cd "$(dirname "$0")/.."
commit=${1:-a908a13}
source=src/Barnabas.Metadata/Balancing
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/Then" "$work/Now"

for name in BalancePlan BalanceText ClusterSnapshot Evening Goals Layout LeaderSpread Placement Planner Repairs Replacements; do
    cp "$source/$name.cs" "$work/Now"
    if git cat-file -e "$commit:$source/$name.cs" 2>/dev/null; then git show "$commit:$source/$name.cs" >"$work/Then/$name.cs"; fi
done

for side in Then Now; do
    cp tests/Barnabas.Metadata.Tests/Balancing/Sketch.cs "$work/$side"
    cat >"$work/$side/Grown.cs" <<'END'
namespace Barnabas.Metadata.Balancing;

internal static class Grown
{
    /// <summary>20 brokers have joined 80, with 334 topics of 100 partitions whose sizes differ by up to thirty times.</summary>
    public static Func<int> Planning(int racks)
    {
        var random = new Random(1);
        var sketch = new Sketch([.. Enumerable.Range(0, 100).Select(id => racks == 0 ? null : $"r{id % racks}")]);
        for (int topic = 0; topic < 334; topic++)
        {
            double bytes = Math.Pow(30, random.NextDouble()) * Sketch.GiB / 4;
            for (int index = 0; index < 100; index++)
            {
                int[] replicas = [.. Enumerable.Range(topic + index, 3).Select(n => n % 80)];
                sketch.Add($"t{topic}", index, (long)(bytes * (0.5 + random.NextDouble())), replicas);
            }
        }

        ClusterSnapshot cluster = sketch.Snapshot();
        return () => Planner.Plan(cluster, new Goals()).Moves.Count;
    }
}

// The planner's files name these types, but a plan does not use them.
internal record JournalEntry;
internal record ThrottleEntry(long BytesPerSecond) : JournalEntry;
internal record RateEntry(string Broker) : JournalEntry;
internal record JavaPattern(string Text) { public bool Matches(string name) => throw new NotSupportedException(); }
internal static class Balancer { public const string ThrottleSetting = "", ExcludeSetting = ""; }
END
    sed -i -e '/^using Barnabas/d' -e "s/^namespace .*/namespace $side;/" "$work/$side"/*.cs
done

cat >"$work/Program.cs" <<'END'
const int Warmups = 3, Rounds = 9;
foreach (int racks in (int[])[0, 2, 3])
{
    Func<int>[] sides = [Then.Grown.Planning(racks), Now.Grown.Planning(racks)];
    var rounds = Enumerable.Range(0, Warmups + Rounds).Select(_ => Array.ConvertAll(sides, Measure)).ToArray()[Warmups..];
    var (then, now) = (Median(0), Median(1));
    Console.WriteLine(
        $"{racks} racks: then {then.Seconds:F3} s for {then.Moves} moves, now {now.Seconds:F3} s for {now.Moves}, "
        + $"ratio {now.Seconds / then.Seconds:F2}");

    (double Seconds, int Moves) Median(int side) => rounds.Select(round => round[side]).Order().ElementAt(Rounds / 2);
}

static (double Seconds, int Moves) Measure(Func<int> plan)
{
    GC.Collect();
    TimeSpan before = Environment.CpuUsage.TotalTime;
    int moves = plan();
    return ((Environment.CpuUsage.TotalTime - before).TotalSeconds, moves);
}
END

cat >"$work/Planners.csproj" <<'END'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <OutputType>Exe</OutputType>
    <TargetFramework>net10.0</TargetFramework>
    <Nullable>enable</Nullable>
    <ImplicitUsings>enable</ImplicitUsings>
    <InvariantGlobalization>true</InvariantGlobalization>
    <ConcurrentGarbageCollection>false</ConcurrentGarbageCollection>
  </PropertyGroup>
</Project>
END
MSBUILDDISABLENODEREUSE=1 dotnet run --project "$work/Planners.csproj" --configuration Release
