using System.Diagnostics;

namespace Barnabas.ClientComparison;

/// <summary>The loads of a producer. Those that measure a rate run twice, and the first run warms up.</summary>
internal static class SendingLoads
{
    private const int Together = 1000;

    /// <summary>Limits what a fast client writes to the disk.</summary>
    private const int MaxRecords = 3_000_000;

    public static Task<Dictionary<string, double>> AwaitAsync(LoadRun run, int callers) => WarmAsync(run, async (sender, records) =>
    {
        var figures = new Figures(run);
        List<double>[] latencies = await Task.WhenAll(Enumerable.Range(0, callers).Select(caller => Task.Run(async () =>
        {
            List<double> own = [];
            for (int i = caller; !figures.IsOver; i += callers)
            {
                var (key, value) = records[i % records.Length];
                long start = Stopwatch.GetTimestamp();
                await sender.SendAsync(run.Topic, key, value);
                own.Add(Stopwatch.GetElapsedTime(start).TotalMilliseconds);
            }

            return own;
        })));
        return figures.For([.. latencies.SelectMany(static own => own)]);
    });

    public static Task<Dictionary<string, double>> WhenAllAsync(LoadRun run) => WarmAsync(run, async (sender, records) =>
    {
        var figures = new Figures(run);
        int sent = 0;
        for (; !figures.IsOver && sent < MaxRecords; sent += Together)
        {
            await Task.WhenAll(Enumerable.Range(sent, Together)
                .Select(i => records[i % records.Length])
                .Select(record => sender.SendAsync(run.Topic, record.Key, record.Value)));
        }

        return figures.For(sent);
    });

    public static Task<Dictionary<string, double>> BulkAsync(LoadRun run, bool compresses) => WarmAsync(
        run,
        async (sender, records) =>
        {
            var figures = new Figures(run);
            int sent = 0;
            for (; sent < MaxRecords && (sent % Together != 0 || !figures.IsOver); sent++)
            {
                var (key, value) = records[sent % records.Length];
                sender.Send(run.Topic, key, value);
            }

            await sender.FlushAsync();
            return figures.For(sent);
        },
        compresses);

    /// <summary>Each request is a work item of the thread pool, as in a web server.</summary>
    public static async Task<Dictionary<string, double>> BurstAsync(LoadRun run)
    {
        var records = Parcel.Records();
        using ISender sender = run.Client.CreateSender();
        long start = Stopwatch.GetTimestamp();
        await Task.WhenAll(records.Take(100).Select(record => Task.Run(() => sender.Send(run.Topic, record.Key, record.Value))));
        double returnedMs = Stopwatch.GetElapsedTime(start).TotalMilliseconds;
        await sender.FlushAsync();
        return new()
        {
            ["until all have returned, ms"] = returnedMs,
            ["until all are acknowledged, ms"] = Stopwatch.GetElapsedTime(start).TotalMilliseconds,
        };
    }

    public static async Task<Dictionary<string, double>> TopicsAsync(LoadRun run)
    {
        using ISender sender = run.Client.CreateSender();
        long start = Stopwatch.GetTimestamp();
        for (int i = 0; i < Load.ManyTopics; i++)
        {
            await sender.SendAsync(Load.TopicOf(run.Topic, i), $"key-{i}", $"value-{i}");
        }

        return new()
        {
            ["first send to a topic, ms"] = Stopwatch.GetElapsedTime(start).TotalMilliseconds / Load.ManyTopics,
            ["live managed heap, MB"] = GC.GetTotalMemory(forceFullCollection: true) / 1e6,
            ["resident memory, MB"] = Environment.WorkingSet / 1e6,
        };
    }

    public static async Task<Dictionary<string, double>> FirstAsync(LoadRun run)
    {
        using ISender sender = run.Client.CreateSender();
        await sender.SendAsync(run.Topic, "key", "value");
        return ProcessStart.Figures();
    }

    private static async Task<Dictionary<string, double>> WarmAsync(
        LoadRun run, Func<ISender, (string Key, string Value)[], Task<Dictionary<string, double>>> load, bool compresses = false)
    {
        var records = Parcel.Records();
        using ISender sender = run.Client.CreateSender(compresses);
        await sender.SendAsync(run.Topic, "key", "value");
        await load(sender, records);
        return await load(sender, records);
    }
}
