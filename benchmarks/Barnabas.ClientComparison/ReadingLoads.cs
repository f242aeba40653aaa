using System.Diagnostics;

namespace Barnabas.ClientComparison;

/// <summary>The loads of a consumer.</summary>
internal static class ReadingLoads
{
    /// <summary>Holds the number of records in a filled topic.</summary>
    public const string RecordsVariable = "BARNABAS_FILLED_RECORDS";

    private const int PerSecond = 1000;

    /// <summary>Each pass reads the topic with a new consumer, and its measurement begins with the first record.</summary>
    public static async Task<Dictionary<string, double>> ReadAsync<T>(LoadRun run)
    {
        int filled = int.Parse(Environment.GetEnvironmentVariable(RecordsVariable)!);
        var passes = new Passes();
        while (!passes.IsDone)
        {
            Figures? figures = null;
            int read = 0;
            await run.Client.ReadAsync<T>(run.Topic, _ =>
            {
                figures ??= new Figures(run);
                bool isOver = ++read == filled || (read % 1000 == 0 && figures.IsOver);
                if (isOver)
                {
                    passes.Add(figures, figures.For(read));
                }

                return !isOver;
            });
        }

        return passes.Result;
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

    /// <summary>Producer and consumer share the process. The topic's one record shows that the consumer has joined.</summary>
    public static async Task<Dictionary<string, double>> PacedAsync(LoadRun run)
    {
        var records = Parcel.Records();
        using ISender sender = run.Client.CreateSender();
        var joined = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var passes = new Passes();
        Figures? figures = null;
        List<double> latencies = [];
        Task reading = run.Client.ReadAsync<string>(run.Topic, value =>
        {
            if (joined.TrySetResult())
            {
                return true;
            }

            figures ??= new Figures(run);
            latencies.Add(Stopwatch.GetElapsedTime(long.Parse(value.AsSpan(0, value.IndexOf(' ')))).TotalMilliseconds);
            if (figures.IsOver)
            {
                passes.Add(figures, figures.For(latencies));
                figures = null;
                latencies.Clear();
            }

            return !passes.IsDone;
        });
        await await Task.WhenAny(joined.Task, reading);
        await Task.Factory.StartNew(() => SendPaced(sender, run.Topic, records, reading), TaskCreationOptions.LongRunning);
        await sender.FlushAsync();
        await reading;
        return passes.Result;
    }

    private static void SendPaced(ISender sender, string topic, (string Key, string Value)[] records, Task until)
    {
        long start = Stopwatch.GetTimestamp();
        for (int sent = 0; !until.IsCompleted; Thread.Sleep(1))
        {
            for (double due = Stopwatch.GetElapsedTime(start).TotalSeconds * PerSecond; sent < due; sent++)
            {
                var (key, value) = records[sent % records.Length];
                sender.Send(topic, key, $"{Stopwatch.GetTimestamp()} {value}");
            }
        }
    }
}
