using System.CommandLine;
using System.Globalization;
using Barnabas.LoadGenerator.Load;
using Barnabas.LoadGenerator.Report;
using Spectre.Console;

var bootstrap = new Option<string[]>("--bootstrap-server")
{
    Description = "host:port of a broker; given twice or more, rounds alternate between them and the table shows the ratio of the last to the first.",
    Required = true,
    AllowMultipleArgumentsPerToken = true,
};
var pids = new Option<string[]>("--pid")
{
    Description = "Process ids of those brokers, in the same order, if they run on this machine: adds CPU and memory to the table. Ids joined by commas are added up.",
    AllowMultipleArgumentsPerToken = true,
};
pids.Validators.Add(result =>
{
    if (result.Tokens.SelectMany(token => token.Value.Split(',')).FirstOrDefault(id => !int.TryParse(id, CultureInfo.InvariantCulture, out _)) is { } wrong)
    {
        result.AddError($"'{wrong}' is not a process id.");
    }
});
var replicas = new Option<int[]>("--replicas")
{
    Description = "Node ids of every partition's replicas, beginning with the broker that takes the load. With several, producers use acks=all.",
    AllowMultipleArgumentsPerToken = true,
};
var output = new Option<FileInfo>("--output") { Description = "A file to which each round's figures are appended: address, scenario, figure and value, separated by tabs." };
var tlsPorts = new Option<int[]>("--tls-port")
{
    Description = "Ports of those brokers' SSL listeners, in the same order: the load goes there. Certificates are not checked.",
    AllowMultipleArgumentsPerToken = true,
};
var only = new Option<string[]>("--scenario")
{
    Description = $"Which to run: {string.Join(", ", LoadScenario.All.Select(s => s.Name))}. By default, all that need no share groups.",
    AllowMultipleArgumentsPerToken = true,
    DefaultValueFactory = _ => [.. LoadScenario.All.Where(s => s.Kind != LoadKind.Queue).Select(s => s.Name)],
};
only.AcceptOnlyFromAmong([.. LoadScenario.All.Select(s => s.Name)]);
var rounds = new Option<int>("--rounds") { Description = "How often each scenario runs on each broker.", DefaultValueFactory = _ => 3 };
var seconds = new Option<int>("--seconds") { Description = "How long a scenario is measured.", DefaultValueFactory = _ => 5 };
var warmUp = new Option<int>("--warm-up") { Description = "Seconds of the same load before it is measured.", DefaultValueFactory = _ => 5 };

var root = new RootCommand("Puts a load on Kafka brokers and compares them.") { bootstrap, pids, replicas, tlsPorts, only, rounds, seconds, warmUp, output };
root.SetAction(async (parsed, cancellation) =>
{
    string[] addresses = parsed.GetValue(bootstrap)!;
    int[][] processes = [.. (parsed.GetValue(pids) ?? []).Select(ids => ids.Split(',').Select(id => int.Parse(id, CultureInfo.InvariantCulture)).ToArray())];
    int[] secure = parsed.GetValue(tlsPorts) ?? [];
    var servers = addresses.Select((address, i) => Server.Parse(address, i < processes.Length ? processes[i] : []) with
    {
        TlsPort = i < secure.Length ? secure[i] : null,
        Replicas = parsed.GetValue(replicas) ?? [],
    }).ToArray();
    var scenarios = LoadScenario.All.Where(s => parsed.GetValue(only)!.Contains(s.Name)).ToArray();
    var time = TimeSpan.FromSeconds(parsed.GetValue(seconds));
    string run = $"load-{TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds()}";
    var report = new ReportTable(servers);
    for (int round = 1; round <= parsed.GetValue(rounds); round++)
    {
        foreach (var server in servers)
        {
            var runner = new LoadRunner(server, time, TimeSpan.FromSeconds(parsed.GetValue(warmUp)));
            foreach (var scenario in scenarios)
            {
                var result = await runner.RunAsync(scenario, $"{run}-{scenario.Name}-{round}", cancellation);
                report.Add(scenario, server, result);
                Console.WriteLine($"round {round}  {server.Name}  {scenario.Name}: {string.Join(", ", result.Figures.Select(f => $"{f.Key} {f.Value:0.#}"))}");
                if (parsed.GetValue(output) is { } file)
                {
                    var lines = result.Figures.Select(f => string.Create(CultureInfo.InvariantCulture, $"{server.Name}\t{scenario.Name}\t{f.Key}\t{f.Value:0.###}"));
                    await File.AppendAllLinesAsync(file.FullName, lines, cancellation);
                }
            }
        }
    }

    report.Print(AnsiConsole.Console, parsed.GetValue(rounds));
    return 0;
});
return await root.Parse(args).InvokeAsync();
