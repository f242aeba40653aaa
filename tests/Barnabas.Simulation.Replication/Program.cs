using System.Diagnostics;
using System.Globalization;
using Barnabas.Simulation.Replication;

// Runs seeds and prints the hash of each run with its outcome. --trace also prints everything that happened; --sabotage builds a mistake in.
// With "moves", partitions are moved between brokers meanwhile. --situations gives every seed the same situations, such as "Compaction,FullDisks".
string Value(string option, string otherwise) => Array.IndexOf(args, option) is >= 0 and var at && at + 1 < args.Length ? args[at + 1] : otherwise;

int first = int.Parse(Value("--first", "1"), CultureInfo.InvariantCulture);
int seeds = int.Parse(Value("--seeds", "200"), CultureInfo.InvariantCulture);
var mistake = Enum.Parse<Mistake>(Value("--sabotage", nameof(Mistake.None)), ignoreCase: true);
Situations? situations = Value("--situations", "") is { Length: > 0 } names ? Enum.Parse<Situations>(names, ignoreCase: true) : null;
var log = args.Contains("--trace") ? Console.Out : null;
var watch = Stopwatch.StartNew();
int failed = 0;
for (int seed = first; seed < first + seeds; seed++)
{
    var outcome = SimulatedCluster.Run(seed, mistake, log, args.Contains("moves"), situations);
    failed += outcome.Failure is null ? 0 : 1;
    Console.WriteLine(outcome);
}

Console.Error.WriteLine($"{seeds - failed} seeds passed, {failed} failed, in {watch.Elapsed.TotalSeconds:0} s");
return failed == 0 ? 0 : 1;
