using System.Diagnostics;
using System.Globalization;
using Barnabas.Simulation.Mirrors;

// Runs seeds and prints the outcome of each. --trace also prints what happens; --sabotage makes a deliberate mistake.
string? Value(string option) => Array.IndexOf(args, option) is >= 0 and var at && at + 1 < args.Length ? args[at + 1] : null;

int first = int.Parse(Value("--first") ?? "1", CultureInfo.InvariantCulture);
int seeds = int.Parse(Value("--seeds") ?? "100", CultureInfo.InvariantCulture);
var mistake = Enum.Parse<Mistake>(Value("--sabotage") ?? nameof(Mistake.None), ignoreCase: true);
TextWriter trace = args.Contains("--trace") ? Console.Out : TextWriter.Null;

var watch = Stopwatch.StartNew();
int failed = 0;
for (int seed = first; seed < first + seeds; seed++)
{
    var (calls, failure) = Scenario.Run(seed, mistake, trace);
    failed += failure is null ? 0 : 1;
    Console.WriteLine($"seed {seed} calls={calls} {(failure is null ? "ok" : $"FAILED {failure}")}");
}

Console.Error.WriteLine($"{seeds - failed} seeds passed, {failed} failed, in {watch.Elapsed.TotalSeconds:0} s");
return failed == 0 ? 0 : 1;
