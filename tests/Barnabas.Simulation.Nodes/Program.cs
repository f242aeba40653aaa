using System.Diagnostics;
using System.Globalization;
using Barnabas.Simulation.Nodes;
using Barnabas.Simulation.Nodes.Balancing;
using Barnabas.Simulation.Nodes.Blackouts;
using Barnabas.Simulation.Nodes.Large;
using Barnabas.Simulation.Nodes.Queues;
using Barnabas.Simulation.Nodes.Sickness;
using Barnabas.Simulation.Nodes.Stops;
using Barnabas.Simulation.Nodes.Tiering;
using Barnabas.Simulation.Nodes.Transactions;
using Barnabas.Simulation.Nodes.ZooKeeperMode;

// Runs seeds and prints the hash of each run with its outcome. --trace also prints what the nodes log; --sabotage builds a mistake into them.
// With "transactions" the clients run transactions, and with "queues" they are share consumers. Otherwise --windows gives the disks the rules of Windows.
// With "sick", one node falls sick, beside transactions and a producer with acks=1. With "stops", the nodes are restarted in turn.
// With "large", dozens of brokers lose a rack and then their power, and metadata takes time.
// --with and --without take features, separated by commas, and override what the seeds draw.
string Value(string option, string otherwise) => Array.IndexOf(args, option) is >= 0 and var at && at + 1 < args.Length ? args[at + 1] : otherwise;

int first = int.Parse(Value("--first", "1"), CultureInfo.InvariantCulture);
int seeds = int.Parse(Value("--seeds", "50"), CultureInfo.InvariantCulture);
string mistake = Value("--sabotage", nameof(Mistake.None));
var home = args.Contains("zookeeper") ? MetadataHome.ZooKeeper : args.Contains("migration") ? MetadataHome.Migration : MetadataHome.KRaft;
TextWriter? log = args.Contains("--trace") ? Console.Out : null;
var draw = new FeatureDraw(Enum.Parse<Features>(Value("--with", "None"), ignoreCase: true), Enum.Parse<Features>(Value("--without", "None"), ignoreCase: true));
var watch = Stopwatch.StartNew();
int failed = 0;
for (int seed = first; seed < first + seeds; seed++)
{
    Outcome outcome = args switch
    {
        _ when args.Contains("balancer") => BalancerRun.Run(seed, log, draw),
        _ when args.Contains("blackouts") => BlackoutRun.Run(seed, log, draw),
        _ when args.Contains("sick") => SickRun.Run(seed, Enum.Parse<SickMistake>(mistake, ignoreCase: true), log, draw),
        _ when args.Contains("large") => LargeRun.Run(seed, log),
        _ when args.Contains("stops") => StopRun.Run(seed, log, draw),
        _ when args.Contains("tiering") => TieringRun.Run(seed, Enum.Parse<TieringMistake>(mistake, ignoreCase: true), log, draw),
        _ when args.Contains("restore") => RestoreRun.Run(seed, Enum.Parse<TieringMistake>(mistake, ignoreCase: true), log, draw),
        _ when args.Contains("queues") => QueueRun.Run(seed, Enum.Parse<QueueMistake>(mistake, ignoreCase: true), log, draw),
        _ when args.Contains("transactions") => TransactionRun.Run(seed, Enum.Parse<Mistake>(mistake, ignoreCase: true), log, draw),
        _ => SimulatedCluster.Run(seed, Enum.Parse<NodeMistake>(mistake, ignoreCase: true), log, home, args.Contains("--windows"), draw),
    };
    failed += outcome.Failure is null ? 0 : 1;
    Console.WriteLine(outcome);
}

Console.Error.WriteLine($"{seeds - failed} seeds passed, {failed} failed, in {watch.Elapsed.TotalSeconds:0} s");
return failed == 0 ? 0 : 1;
