using System.Diagnostics;
using System.Globalization;

namespace Barnabas.Scripts.Tests;

/// <summary><c>./simulate.sh all</c>, with a <c>dotnet</c> that builds nothing and plays the simulators.</summary>
public sealed class SimulateScriptTests : IDisposable
{
    private static readonly string[] Kinds = ["quorum", "replication", "moves", "nodes", "zookeeper", "migration", "transactions", "queues", "balancer", "tiering", "restore", "blackouts", "sick", "stops", "large", "mirrors", "services", "tables", "totals"];

    private readonly string _root = Directory.CreateTempSubdirectory("barnabas simulate-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task Every_simulation_runs_after_one_build_and_each_run_has_new_seeds()
    {
        ScriptResult result = await FinishAsync(Start("all --minutes 0 --jobs 4"));

        Assert.Equal((0, $"{Kinds.Length} seeds passed, 0 failed"), (result.ExitCode, result.LastLine));
        Assert.All(Kinds, kind => Assert.Matches($@"\n{kind} +1 passed, 0 failed", result.Output));
        Assert.Single(Lines("builds"));
        string first = Assert.Single(Lines("seeds").Distinct());
        Assert.Contains($"--first {first}.", result.Output, StringComparison.Ordinal);
        Assert.DoesNotContain($"--first {first}.", (await FinishAsync(Start("all --minutes 0 --jobs 12"))).Output, StringComparison.Ordinal);
        AssertNothingIsLeft();
    }

    [Fact]
    public async Task A_seed_that_fails_or_crashes_is_printed_with_its_command_and_the_others_go_on()
    {
        ScriptResult result = await FinishAsync(Start("all --minutes 0 --jobs 12 --first 40", """
            moves) env printf 'seed 40 0a ok\nseed 41 0b FAILED A record is lost:\n  offset 7\nseed 42 0c ok\n' ;;
            nodes) echo 'Unhandled exception.' >&2; exit 134 ;;
            """));

        Assert.Equal((1, $"{Kinds.Length} seeds passed, 2 failed"), (result.ExitCode, result.LastLine));
        Assert.Contains("FAILED moves seed 41 A record is lost:\n    ./simulate.sh moves --first 41 --seeds 1 --trace\n", result.Output, StringComparison.Ordinal);
        Assert.Contains(
            "FAILED nodes seed 40 crashed with exit code 134\n    ./simulate.sh nodes --first 40 --seeds 1 --trace\n    | Unhandled exception.\n",
            result.Output,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_seed_that_hangs_is_stopped_and_reported()
    {
        ScriptResult result = await FinishAsync(Start("all --minutes 0 --jobs 12 --first 40", "migration) ;;", seedSeconds: 1));

        Assert.Equal(1, result.ExitCode);
        Assert.Contains("FAILED migration seed 40 has not finished after 1 s\n", result.Output, StringComparison.Ordinal);
        AssertNothingIsLeft();
    }

    [Fact]
    public async Task A_signal_stops_every_simulator_and_prints_the_counts()
    {
        // Not SIGINT, which takes the same path: a test that runs in the background has it ignored, and bash cannot trap it then.
        ScriptResult result = await FinishAsync(Start("all --minutes 60 --jobs 2", """replication) echo "seed $4 0a ok"; kill -TERM $PPID ;;"""));

        Assert.Equal(130, result.ExitCode);
        Assert.Matches(@"\nreplication +1 passed, 0 failed", result.Output);
        AssertNothingIsLeft();
    }

    [Theory]
    [InlineData("all --minutes soon", "--minutes needs a whole number")]
    [InlineData("all --minutes", "--minutes needs a whole number")]
    [InlineData("all --seeds 5", "Unknown flag --seeds.")]
    [InlineData("all --jobs 0", "--jobs must be at least 1.")]
    [InlineData("replicas", "Unknown simulation replicas.")]
    public async Task A_wrong_argument_is_refused(string arguments, string message)
    {
        ScriptResult result = await FinishAsync(Start(arguments));

        Assert.Equal(2, result.ExitCode);
        Assert.StartsWith(message, result.Output, StringComparison.Ordinal);
    }

    private static async Task<ScriptResult> FinishAsync(Process script)
    {
        using (script)
        {
            string[] streams = await Task.WhenAll(script.StandardError.ReadToEndAsync(), script.StandardOutput.ReadToEndAsync());
            await script.WaitForExitAsync();
            return new ScriptResult(script.ExitCode, string.Concat(streams));
        }
    }

    /// <summary>Starts the script. Each simulator passes one seed, unless <paramref name="cases"/> has a shell case for it, and then waits to be killed.</summary>
    private Process Start(string arguments, string cases = "", int seedSeconds = 60)
    {
        foreach (string script in (string[])["simulate.sh", "bin/find-runtime.sh", "tests/runner/simulate-all.sh"])
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(_root, script))!);
            File.Copy(Path.Combine(Repository.Root, script), Path.Combine(_root, script), overwrite: true);
        }

        ScriptedRepository.Script(Path.Combine(_root, "commands", "dotnet"), $$"""
            [ "$1" != --list-runtimes ] || exit
            if [ "$1" = build ]; then
                echo "$*" >>builds
                exec mkdir -p artifacts/bin/Barnabas.Simulation{,.Replication,.Nodes,.Mirrors,.Services}/release
            fi
            echo $$ >>pids
            echo "$4" >>seeds
            case $2 in
                {{cases}}
                *) echo "seed $4 0a ok" ;;
            esac
            exec sleep 100
            """);
        ProcessStartInfo start = new("bash", [Path.Combine(_root, "simulate.sh"), .. arguments.Split(' ')]) { RedirectStandardOutput = true, RedirectStandardError = true };
        start.Environment["PATH"] = Path.Combine(_root, "commands") + ":" + Environment.GetEnvironmentVariable("PATH");
        start.Environment["SEED_SECONDS"] = $"{seedSeconds}";
        start.Environment.Remove("CONFIGURATION");
        return ScriptProcess.Start(start);
    }

    private string[] Lines(string file) => File.ReadAllLines(Path.Combine(_root, file));

    private void AssertNothingIsLeft()
    {
        Assert.All(Lines("pids"), pid => Assert.Throws<ArgumentException>(() => Process.GetProcessById(int.Parse(pid, CultureInfo.InvariantCulture))));
        Assert.Empty(Directory.GetDirectories(Path.Combine(_root, "artifacts"), "simulation.*"));
    }
}
