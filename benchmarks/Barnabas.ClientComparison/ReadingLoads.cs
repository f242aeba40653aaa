using System.Diagnostics;

namespace Barnabas.ClientComparison;

/// <summary>The loads of a consumer.</summary>
internal static class ReadingLoads
{
    /// <summary>Holds the number of records in a filled topic.</summary>
    public const string RecordsVariable = "BARNABAS_FILLED_RECORDS";

    private const int PerSecond = 1000;

    /// <summary>Reads the topic twice, and the first time warms up. The measurement begins with the first record.</summary>
    public static async Task<Dictionary<string, double>> ReadAsync<T>(LoadRun run)
    {
        int filled = int.Parse(Environment.GetEnvironmentVariable(RecordsVariable)!);
        Dictionary<string, double> result = [];
        for (int pass = 0; pass < 2; pass++)
        {
            Figures? figures = null;
            int read = 0;
            await run.Client.ReadAsync<T>(run.Topic, _ =>
            {
                figures ??= new Figures(run);
                bool isOver = ++read == filled || (read % 1000 == 0 && figures.IsOver);
                result = isOver ? figures.For(read) : result;
                return !isOver;
            });
        }

        return result;
    }

    public static async Task<Dictionary<string, double>> FirstAsync(LoadRun run)
    {
        Dictionary<string, double> result = [];
        await run.Client.ReadAsync<string>(run.Topic, _ =>
        {
            result = ProcessStart.Figures();
            return false;
        });
        return result;
    }

    /// <summary>The handler needs a millisecond for each record, so the client can fetch as far ahead as it likes.</summary>
    public static async Task<Dictionary<string, double>> BacklogAsync(LoadRun run)
    {
        Figures? figures = null;
        await run.Client.ReadAsync<string>(run.Topic, _ =>
        {
            figures ??= new Figures(run);
            Thread.Sleep(1);
            return !figures.IsOver;
        });
        using var process = Process.GetCurrentProcess();
        return new() { ["peak resident memory, MB"] = process.PeakWorkingSet64 / 1e6 };
    }

    /// <summary>
    /// Producer and consumer share the process. The topic's one record shows that the consumer has joined, and the
    /// first half of the others warms up.
    /// </summary>
    public static async Task<Dictionary<string, double>> PacedAsync(LoadRun run)
    {
        int half = (int)(PerSecond * run.Duration.TotalSeconds);
        var records = Parcel.Records();
        using ISender sender = run.Client.CreateSender();
        var joined = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Dictionary<string, double> result = [];
        Figures? figures = null;
        List<double> latencies = [];
        int read = 0;
        Task reading = run.Client.ReadAsync<string>(run.Topic, value =>
        {
            joined.TrySetResult();
            if (read++ <= half)
            {
                figures = read > half ? new Figures(run) : null;
                return true;
            }

            latencies.Add(Stopwatch.GetElapsedTime(long.Parse(value.AsSpan(0, value.IndexOf(' ')))).TotalMilliseconds);
            result = latencies.Count == half ? figures!.For(latencies) : result;
            return latencies.Count < half;
        });
        await await Task.WhenAny(joined.Task, reading);
        await Task.Factory.StartNew(() => SendPaced(sender, run.Topic, records, 2 * half), TaskCreationOptions.LongRunning);
        await sender.FlushAsync();
        await reading;
        return result;
    }

    private static void SendPaced(ISender sender, string topic, (string Key, string Value)[] records, int count)
    {
        long start = Stopwatch.GetTimestamp();
        for (int sent = 0; sent < count; Thread.Sleep(1))
        {
            for (double due = Stopwatch.GetElapsedTime(start).TotalSeconds * PerSecond; sent < Math.Min(due, count); sent++)
            {
                var (key, value) = records[sent % records.Length];
                sender.Send(topic, key, $"{Stopwatch.GetTimestamp()} {value}");
            }
        }
    }
}
