using System.CommandLine;
using Barnabas.Client.Errors;
using Barnabas.Operations.Surveys;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Watching;

/// <summary><c>barnabas top</c>: shows the activity in a cluster on the whole terminal until the user quits. Kafka has no such tool.</summary>
internal sealed class TopTool : Tool
{
    private const int DefaultRows = 20;

    /// <summary>The partitions or groups in one request. A tool may be far from its brokers, so it needs few round trips.</summary>
    private const int BatchSize = 5000;

    internal override string Name => "top";

    internal override string Summary =>
        "Shows the activity in a cluster: topics by records in and out, groups by lag, partitions by size, brokers.\n" +
        "Records in come from end offsets, and records out from committed offsets, so consumers without a group are not counted. " +
        "Connections are shown only for brokers on this machine, because no Kafka API reports them. Press q or Ctrl-C to quit.";

    internal override string[] Examples =>
    [
        "--bootstrap-server localhost:9092",
        "--bootstrap-server localhost:9092 --once --interval 5",
        "--bootstrap-server localhost:9092 --output json",
    ];

    internal override IEnumerable<Option> Options => [.. Connection.All, Interval, Once, Rows, IncludeInternal];

    private Connection Connection { get; } = Connection.ForReading();

    private Option<double?> Interval { get; } = Flags.RealNumber("--interval", "seconds", "The time between two samples (default: 2).");

    private Option<bool> Once { get; } = Flags.Switch("--once", "Takes two samples, prints the result and exits; the default if the output is a pipe.");

    private Option<int?> Rows { get; } = Flags.Number("--rows", "n", "With --once, the maximum number of rows in each table (default: 20).");

    private Option<bool> IncludeInternal { get; } = Flags.Switch("--include-internal", "Includes internal topics.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        double seconds = run.Get(Interval) ?? 2;
        if (seconds is not (>= 0.1 and <= 3600))
        {
            throw new UsageException("--interval is from 0.1 to 3600 seconds.");
        }

        if (run.Get(Rows) < 0)
        {
            throw new UsageException("--rows cannot be negative.");
        }

        var interval = TimeSpan.FromSeconds(seconds);
        await using var calls = await run.OpenAsync(
            Connection, static options => new BrokerCalls(nodeId: -1, options) { BatchSize = BatchSize }).ConfigureAwait(false);
        var samples = new SampleHistory(calls, run.Has(IncludeInternal));
        return run.Has(Once) || !run.Context.IsTerminal || run.Results.Form == OutputForm.Json || run.Results.Form == OutputForm.Plain
            ? await ShowOnceAsync(run, samples, interval).ConfigureAwait(false)
            : await WatchAsync(run, samples, interval).ConfigureAwait(false);
    }

    private async Task<int> ShowOnceAsync(Invocation run, SampleHistory samples, TimeSpan interval)
    {
        _ = await samples.SampleAsync(run.Cancellation).ConfigureAwait(false);
        await Task.Delay(interval, run.Context.Time, run.Cancellation).ConfigureAwait(false);
        var activity = await samples.SampleAsync(run.Cancellation).ConfigureAwait(false);
        int rows = run.Get(Rows) ?? DefaultRows;
        run.Results.Show(TopReport.ListingOf(activity, rows), writer => TopReport.Write(writer, activity, rows));
        return 0;
    }

    private static async Task<int> WatchAsync(Invocation run, SampleHistory samples, TimeSpan interval)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(run.Cancellation);
        run.Context.OnKey?.Invoke(key =>
        {
            if (key is 'q' or 'Q')
            {
                ended.Cancel();
            }
        });
        using var screen = new TopScreen(run.Context.Screen, run.Context.Size);
        screen.Draw(null, "Looking...");
        ClusterActivity? last = null;
        while (true)
        {
            try
            {
                string remark = "q quits";
                try
                {
                    last = await samples.SampleAsync(ended.Token).ConfigureAwait(false);
                }
                catch (KafkaException e) when (!ended.IsCancellationRequested)
                {
                    remark = $"The cluster does not answer; showing the last sample: {e.Message}";
                }

                screen.Draw(last, remark);
                await Task.Delay(interval, run.Context.Time, ended.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (ended.IsCancellationRequested)
            {
                return 0;
            }
        }
    }
}
