using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Client.Serialization;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Measuring;

/// <summary>
/// One measurement. It reads until it has enough records, times out, or is stopped. Then it leaves the group and prints a summary. Owned by the tool.
/// </summary>
internal sealed class ConsumerPerfRun(Invocation run, ConsumePlan plan) : IConsumerRebalanceListener
{
    private const string Columns = "data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec, rebalance.time.ms, fetch.time.ms, fetch.MB.sec, fetch.nMsg.sec";
    private static readonly TimeSpan MaxPoll = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan CloseBound = TimeSpan.FromSeconds(30);

    private readonly ConsumeReport _report = new(run, plan);
    private readonly ConsumeStatistics _statistics = new(startMs: 0);

    public async Task<int> RunAsync(ConsumerOptions options, bool printMetrics)
    {
        if (plan.HasHeader)
        {
            _report.Tell((plan.IsDetailed ? "time, threadId, " : "start.time, end.time, ") + Columns);
        }

        using var metrics = printMetrics && _report.IsText ? new MetricTable() : null;
        var consumer = new KafkaConsumer<byte[]?, byte[]?>(options with { KeyDeserializer = Deserializers.Bytes, ValueDeserializer = Deserializers.Bytes });
        long endMs;
        try
        {
            Subscribe(consumer);
            await ReadAsync(consumer).ConfigureAwait(false);
            endMs = _report.NowMs;
        }
        finally
        {
            await consumer.CloseAsync(CloseBound).ConfigureAwait(false);
        }

        Show(endMs);
        metrics?.Print(run.Out);
        return 0;
    }

    public Task OnPartitionsAssignedAsync(IReadOnlyCollection<TopicPartition> partitions)
    {
        _statistics.OnAssigned(_report.NowMs);
        return Task.CompletedTask;
    }

    public Task OnPartitionsRevokedAsync(IReadOnlyCollection<TopicPartition> partitions)
    {
        _statistics.OnRevoked(_report.NowMs);
        return Task.CompletedTask;
    }

    private void Subscribe(KafkaConsumer<byte[]?, byte[]?> consumer)
    {
        if (plan.Pattern is { } pattern)
        {
            consumer.Subscribe(pattern, this);
        }
        else
        {
            consumer.Subscribe([plan.Topic!], this);
        }
    }

    private async Task ReadAsync(KafkaConsumer<byte[]?, byte[]?> consumer)
    {
        long lastRecord = run.Context.Time.GetTimestamp();
        while (_statistics.Records < plan.Records)
        {
            if (run.Context.Time.GetElapsedTime(lastRecord) > plan.IdleTimeout)
            {
                _report.WarnOfTimeout();
                return;
            }

            var records = await consumer.PollAsync(MaxPoll, run.Cancellation).AsTask().UnlessStoppedAsync(run.Cancellation).ConfigureAwait(false);
            if (records is null)
            {
                return;
            }

            if (records.Count > 0)
            {
                lastRecord = run.Context.Time.GetTimestamp();
                Count(records);
            }
        }
    }

    private void Count(ConsumerRecords<byte[]?, byte[]?> records)
    {
        foreach (var record in records)
        {
            _statistics.OnRecord((record.Key?.Length ?? 0) + (record.Value?.Length ?? 0));
        }

        long now = _report.NowMs;
        if (plan.IsDetailed && _statistics.IsOver(now, plan.IntervalMs) && _report.IsText)
        {
            _report.Tell($"{_report.Date(now)}, {_statistics.EndInterval(now)}");
        }
    }

    private void Show(long endMs)
    {
        var totals = _statistics.Totals(endMs);
        string start = _report.Date(0);
        string end = _report.Date(endMs);
        if (plan.IsDetailed && _report.IsText)
        {
            return;
        }

        var listing = new Listing(
            "Records read", "Start time", "End time", "MB", "MB per second", "Records", "Records per second", "Rebalance ms", "Fetch ms", "Fetch MB per second", "Fetch records per second")
            .Add(
                start, end, Math.Round(totals.Megabytes, 4), Math.Round(totals.MegabytesPerSecond, 4), totals.Records, Math.Round(totals.RecordsPerSecond, 1), totals.RebalanceMs, totals.FetchMs,
                Math.Round(totals.FetchMegabytesPerSecond, 4), Math.Round(totals.FetchRecordsPerSecond, 1));
        if (!_report.IsText)
        {
            run.Results.Show(listing, static _ => { });
            return;
        }

        // The header has already been printed, and a table with a single row would add nothing.
        run.Out.WriteLine($"{start}, {end}, {totals}");
    }
}
