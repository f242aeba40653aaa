using System.Diagnostics;
using System.Globalization;
using Barnabas.Simulation.Services;
using Barnabas.Simulation.Services.Tables;
using Barnabas.Simulation.Services.Totals;

// Runs seeds and prints the outcome of each. --trace also prints the steps and all warnings; --steps names the steps to run.
// --slow multiplies the timeouts, for a busy machine. A first argument "tables" or "totals" chooses that simulation.
string? Value(string option) => Array.IndexOf(args, option) is >= 0 and var at && at + 1 < args.Length ? args[at + 1] : null;

int first = int.Parse(Value("--first") ?? "1", CultureInfo.InvariantCulture);
int seeds = int.Parse(Value("--seeds") ?? "3", CultureInfo.InvariantCulture);
int slowdown = int.Parse(Value("--slow") ?? "1", CultureInfo.InvariantCulture);
TextWriter trace = args.Contains("--trace") ? Console.Out : TextWriter.Null;

// SQLite blocks its callers, and the brokers share their pool.
ThreadPool.SetMinThreads(16, 1);
var watch = Stopwatch.StartNew();
int failed = 0;
for (int seed = first; seed < first + seeds; seed++)
{
    string outcome = args switch
    {
        ["tables", ..] => await SimulateTablesAsync(seed),
        ["totals", ..] => await SimulateTotalsAsync(seed),
        _ => await SimulateServicesAsync(seed),
    };
    Console.WriteLine($"seed {seed} {outcome}");
}

Console.Error.WriteLine($"{seeds - failed} seeds passed, {failed} failed, in {watch.Elapsed.TotalSeconds:0} s");
return failed == 0 ? 0 : 1;

async Task<string> SimulateServicesAsync(int seed)
{
    Step[] steps = Steps<Step>();
    await using var world = new World(seed, slowdown, trace);
    string outcome = await OutcomeAsync(() => new Scenario(world).RunAsync(steps), () => world.Phase);
    return $"records={world.Ledger.Count} {outcome}";
}

async Task<string> SimulateTablesAsync(int seed)
{
    TableStep[] steps = Steps<TableStep>();
    await using var scenario = new TableScenario(seed, slowdown, trace);
    string outcome = await OutcomeAsync(() => scenario.RunAsync(steps), () => scenario.Phase);
    return $"keys={scenario.Keys} {outcome}";
}

async Task<string> SimulateTotalsAsync(int seed)
{
    TotalsStep[] steps = Steps<TotalsStep>();
    await using var bank = new Bank(seed, slowdown, trace);
    string outcome = await OutcomeAsync(() => new TotalsScenario(bank).RunAsync(steps), () => bank.Phase);
    return $"payments={bank.Payments.Count} {outcome}";
}

async Task<string> OutcomeAsync(Func<Task> run, Func<string> phase)
{
    try
    {
        await run();
        return "ok";
    }
    catch (Exception failure)
    {
        failed++;
        return $"FAILED in {phase()}: {(failure is BrokenRuleException ? failure.Message : failure)}";
    }
}

T[] Steps<T>()
    where T : struct, Enum =>
    Value("--steps")?.Split(',').Select(static name => Enum.Parse<T>(name, ignoreCase: true)).ToArray() ?? Enum.GetValues<T>();
