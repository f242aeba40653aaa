using System.Text.Json;
using Barnabas.ClientComparison;

// benchmarks/confluent.sh starts the comparison, which starts this program again for each measurement.
if (args is ["measure", var library, var name, var servers, var topic, var seconds, var broker])
{
    IClientLibrary client = library == Comparison.Confluent ? new ConfluentLibrary(servers) : new BarnabasLibrary(servers);
    var run = new LoadRun(client, topic, TimeSpan.FromSeconds(int.Parse(seconds)), int.Parse(broker));
    Console.WriteLine(JsonSerializer.Serialize(await Load.All.Single(load => load.Name == name).MeasureAsync(run)));
    return 0;
}

if (args is ["compare", var port, var pid, var rounds, var duration, var records, var loads, .. var earlier])
{
    var comparison = new Comparison(int.Parse(port), int.Parse(pid), int.Parse(duration), int.Parse(records), earlier.FirstOrDefault());
    string[] names = loads.Split(' ', StringSplitOptions.RemoveEmptyEntries);
    if (names.Except(Load.All.Select(static load => load.Name)).FirstOrDefault() is { } unknown)
    {
        Console.Error.WriteLine($"There is no load {unknown}. Choose from: {string.Join(' ', Load.All.Select(static load => load.Name))}");
        return 2;
    }

    await comparison.RunAsync([.. Load.All.Where(load => names.Length == 0 || names.Contains(load.Name))], int.Parse(rounds));
    return 0;
}

Console.Error.WriteLine("Run benchmarks/confluent.sh.");
return 2;
