using System.Diagnostics;
using System.Globalization;
using Barnabas.Simulation.Services;

// Runs seeds and prints the outcome of each. --trace also prints the steps and all warnings; --steps names the steps to run.
// --slow multiplies the timeouts, for a busy machine.
string? Value(string option) => Array.IndexOf(args, option) is >= 0 and var at && at + 1 < args.Length ? args[at + 1] : null;

int first = int.Parse(Value("--first") ?? "1", CultureInfo.InvariantCulture);
int seeds = int.Parse(Value("--seeds") ?? "3", CultureInfo.InvariantCulture);
int slowdown = int.Parse(Value("--slow") ?? "1", CultureInfo.InvariantCulture);
Step[] steps = Value("--steps")?.Split(',').Select(static name => Enum.Parse<Step>(name, ignoreCase: true)).ToArray() ?? Enum.GetValues<Step>();
TextWriter trace = args.Contains("--trace") ? Console.Out : TextWriter.Null;

// SQLite blocks its callers, and the brokers share their pool.
ThreadPool.SetMinThreads(16, 1);
var watch = Stopwatch.StartNew();
int failed = 0;
for (int seed = first; seed < first + seeds; seed++)
{
    await using var world = new World(seed, slowdown, trace);
    string outcome = "ok";
    try
    {
        await new Scenario(world).RunAsync(steps);
    }
    catch (Exception failure)
    {
        failed++;
        outcome = $"FAILED in {world.Phase}: {(failure is BrokenRuleException ? failure.Message : failure)}";
    }

    Console.WriteLine($"seed {seed} records={world.Ledger.Count} {outcome}");
}

Console.Error.WriteLine($"{seeds - failed} seeds passed, {failed} failed, in {watch.Elapsed.TotalSeconds:0} s");
return failed == 0 ? 0 : 1;
