using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Barnabas.Client.Producing;
using Barnabas.WebConsole.EndToEnd.Tests.Fixtures;

namespace Barnabas.ConsoleLoad;

/// <summary>
/// The latency of produce while a search reads 1 GB to find the oldest record. Each call of the search is followed by an equally long pause, so that the
/// machine's drift affects both sides alike.
/// </summary>
internal static class SearchBesideProduce
{
    private const int Records = 1_000_000;

    private static readonly string Padding = new('x', 1000);

    public static async Task MeasureAsync(string executable)
    {
        using var node = await NodeProcess.StartAsync([executable], Figures.ConsoleOn, "num.partitions=4");
        await using var producer = new KafkaProducer<string?, string>(new() { BootstrapServers = node.BootstrapServers!, LingerMs = 0 });
        foreach (int[] ids in Enumerable.Range(0, Records).Chunk(10_000))
        {
            await Task.WhenAll(ids.Select(id => producer.SendAsync(new("haystack", null, $$"""{"text":"{{Padding}}","id":{{id}}}"""))));
        }

        await ProbeAsync(producer, Task.Delay(5000), []);
        using var http = new HttpClient(new HttpClientHandler { UseProxy = false });
        List<double> beside = [], alone = [], aloneInTurn = [];
        (long bytes, int found, TimeSpan searched) = (0, 0, default);
        for (JsonArray? rest = null; rest is not [];)
        {
            var clock = Stopwatch.StartNew();
            var call = http.PostAsJsonAsync($"{node.ConsoleUrl}/api/records/search?topic=haystack", new { filter = ".id=0", rest });
            await ProbeAsync(producer, call, beside);
            clock.Stop();
            using var response = (await call).EnsureSuccessStatusCode();
            var page = (await response.Content.ReadFromJsonAsync<JsonNode>())!;
            (rest, bytes, found, searched) = (page["rest"]!.AsArray(), bytes + (long)page["bytesRead"]!, found + page["records"]!.AsArray().Count, searched + clock.Elapsed);
            await ProbeAsync(producer, Task.Delay(clock.Elapsed), alone);
            (alone, aloneInTurn) = (aloneInTurn, alone);
        }

        Console.WriteLine($"search: found {found} of 1 in {bytes / 1e9:F2} GB and {searched.TotalSeconds:F0} s");
        Console.WriteLine($"noise: the p99 of odd and even pauses is {alone.Percentile(99):F3} and {aloneInTurn.Percentile(99):F3} ms");
        alone.AddRange(aloneInTurn);
        foreach (int percent in new[] { 50, 99 })
        {
            Console.WriteLine($"produce p{percent}: {alone.Percentile(percent):F3} ms alone, {beside.Percentile(percent):F3} ms beside the search ({beside.Count} sends)");
        }
    }

    /// <summary>Sleeps on a thread, because timers fire on the same ticks as the search's pauses end, and sends would always collide with it.</summary>
    private static Task ProbeAsync(KafkaProducer<string?, string> producer, Task until, List<double> latencies) => Task.Factory.StartNew(
        () =>
        {
            while (!until.IsCompleted)
            {
                long began = Stopwatch.GetTimestamp();
                producer.SendAsync(new("probe", null, Padding)).Wait();
                latencies.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
                Thread.Sleep(1);
            }
        },
        TaskCreationOptions.LongRunning);
}
