using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Client.Serialization;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Measuring;

/// <summary>
/// One measurement. It reads until it has enough records, times out, or is stopped. Then it leaves the group and prints a summary. Owned by the tool.
/// </summary>
internal sealed class ConsumerPerfRun : IConsumerRebalanceListener
{
    private const string Columns = "data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec, rebalance.time.ms, fetch.time.ms, fetch.MB.sec, fetch.nMsg.sec";
    private static readonly TimeSpan MaxPoll = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan CloseBound = TimeSpan.FromSeconds(30);

    private readonly Invocation _run;
    private readonly ConsumePlan _plan;
    private readonly TimeProvider _time;
    private readonly DateTimeOffset _start;
    private readonly long _began;
    private readonly ConsumeStatistics _statistics = new(startMs: 0);

    public ConsumerPerfRun(Invocation run, ConsumePlan plan)
    {
        _run = run;
        _plan = plan;
        _time = run.Context.Time;
        _start = _time.GetLocalNow();
        _began = _time.GetTimestamp();
    }

    private long NowMs => (long)_time.GetElapsedTime(_began).TotalMilliseconds;

    private bool IsText => _run.Results.Form != OutputForm.Json;

    public async Task<int> RunAsync(ConsumerOptions options, bool printMetrics)
    {
        if (_plan.HasHeader && IsText)
        {
            Tell((_plan.IsDetailed ? "time, threadId, " : "start.time, end.time, ") + Columns);
        }

        using var metrics = printMetrics ? new MetricTable() : null;
        var consumer = new KafkaConsumer<byte[]?, byte[]?>(options with { KeyDeserializer = Deserializers.Bytes, ValueDeserializer = Deserializers.Bytes });
        long endMs;
        try
        {
            Subscribe(consumer);
            await ReadAsync(consumer).ConfigureAwait(false);
            endMs = NowMs;
        }
        finally
        {
            await consumer.CloseAsync(CloseBound).ConfigureAwait(false);
        }

        Show(endMs);
        if (metrics is not null && IsText)
        {
            metrics.Print(_run.Out);
        }

        return 0;
    }

    public Task OnPartitionsAssignedAsync(IReadOnlyCollection<TopicPartition> partitions)
    {
        _statistics.OnAssigned(NowMs);
        return Task.CompletedTask;
    }

    public Task OnPartitionsRevokedAsync(IReadOnlyCollection<TopicPartition> partitions)
    {
        _statistics.OnRevoked(NowMs);
        return Task.CompletedTask;
    }

    private void Subscribe(KafkaConsumer<byte[]?, byte[]?> consumer)
    {
        if (_plan.Pattern is { } pattern)
        {
            consumer.Subscribe(pattern, this);
        }
        else
        {
            consumer.Subscribe([_plan.Topic!], this);
        }
    }

    private async Task ReadAsync(KafkaConsumer<byte[]?, byte[]?> consumer)
    {
        long lastRecord = _time.GetTimestamp();
        while (_statistics.Records < _plan.Records)
        {
            if (_time.GetElapsedTime(lastRecord) > _plan.IdleTimeout)
            {
                Tell(_plan.TimeoutWarning, isWarning: true);
                return;
            }

            ConsumerRecords<byte[]?, byte[]?> records;
            try
            {
                records = await consumer.PollAsync(MaxPoll, _run.Cancellation).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (_run.Cancellation.IsCancellationRequested)
            {
                return;
            }

            if (records.Count > 0)
            {
                lastRecord = _time.GetTimestamp();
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

        long now = NowMs;
        if (_plan.IsDetailed && _statistics.IsOver(now, _plan.IntervalMs) && IsText)
        {
            Tell($"{_plan.Dates.Text(_start.AddMilliseconds(now))}, {_statistics.EndInterval(now)}");
        }
    }

    private void Tell(string line, bool isWarning = false)
    {
        if (IsText)
        {
            _run.Out.WriteLine(line);
            _run.Out.Flush();
        }
        else if (isWarning)
        {
            _run.Context.Error.WriteLine(line);
        }
    }

    private void Show(long endMs)
    {
        var totals = _statistics.Totals(endMs);
        string start = _plan.Dates.Text(_start);
        string end = _plan.Dates.Text(_start.AddMilliseconds(endMs));
        if (_plan.IsDetailed && IsText)
        {
            return;
        }

        var listing = new Listing(
            "Records read", "Start time", "End time", "MB", "MB per second", "Records", "Records per second", "Rebalance ms", "Fetch ms", "Fetch MB per second", "Fetch records per second")
            .Add(
                start, end, Math.Round(totals.Megabytes, 4), Math.Round(totals.MegabytesPerSecond, 4), totals.Records, Math.Round(totals.RecordsPerSecond, 1), totals.RebalanceMs, totals.FetchMs,
                Math.Round(totals.FetchMegabytesPerSecond, 4), Math.Round(totals.FetchRecordsPerSecond, 1));
        if (_run.Results.Form == OutputForm.Json)
        {
            _run.Results.Show(listing, static _ => { });
            return;
        }

        // The header has already been printed, and a table with a single row would add nothing.
        _run.Out.WriteLine($"{start}, {end}, {totals}");
    }
}
