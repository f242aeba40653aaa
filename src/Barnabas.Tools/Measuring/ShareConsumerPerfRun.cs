using System.Globalization;
using Barnabas.Client.Sharing;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Measuring;

/// <summary>
/// One measurement. The consumers read concurrently until they have enough records together, none arrives for too long, or the tool is stopped. Owned by
/// the tool.
/// </summary>
internal sealed class ShareConsumerPerfRun(Invocation run, ConsumePlan plan)
{
    private const double Megabyte = 1024 * 1024;
    private static readonly TimeSpan MaxPoll = TimeSpan.FromMilliseconds(100);

    private readonly ConsumeReport _report = new(run, plan);
    private long _records;
    private long _lastRecordMs;

    public async Task<int> RunAsync(ShareConsumerOptions options, int count, bool showsConsumers, bool printsMetrics)
    {
        if (plan.HasHeader)
        {
            _report.Tell("start.time, end.time, data.consumed.in.MB, MB.sec, nMsg.sec, data.consumed.in.nMsg, fetch.time.ms");
        }

        using var metrics = printsMetrics && _report.IsText ? new MetricTable() : null;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(run.Cancellation);
        string[] clients = count == 1 ? [options.ClientId!] : [.. Enumerable.Range(1, count).Select(number => $"{options.ClientId}-{number}")];
        var results = await Task.WhenAll(clients.Select((client, at) => Task.Run(() => ConsumeAsync(options with { ClientId = client }, at + 1, stop))))
            .ConfigureAwait(false);
        long endMs = results.Max(static result => result.AtMs);
        if (showsConsumers)
        {
            foreach (var (at, result) in results.Index())
            {
                _report.Tell($"Share consumer {at + 1} having client id {clients[at]} consumption metrics- {Line(default, result with { AtMs = endMs })}");
            }
        }

        if (_records < plan.Records && !run.Cancellation.IsCancellationRequested)
        {
            _report.WarnOfTimeout();
        }

        Show(new(endMs, _records, results.Sum(static result => result.Bytes)));
        metrics?.Print(run.Out);
        return 0;
    }

    /// <summary>Runs one consumer. When it ends for any reason, the others are stopped too.</summary>
    private async Task<Progress> ConsumeAsync(ShareConsumerOptions options, int number, CancellationTokenSource stop)
    {
        await using var consumer = new KafkaShareConsumer<byte[]?, byte[]?>(options);
        Progress progress;
        try
        {
            consumer.Subscribe([plan.Topic!]);
            progress = await ReadAsync(consumer, number, stop.Token).ConfigureAwait(false);
        }
        finally
        {
            await stop.CancelAsync().ConfigureAwait(false);
        }

        await consumer.CommitAsync(CancellationToken.None).ConfigureAwait(false);
        return progress;
    }

    private async Task<Progress> ReadAsync(KafkaShareConsumer<byte[]?, byte[]?> consumer, int number, CancellationToken stop)
    {
        Progress now = default, reported = default;
        while (Volatile.Read(ref _records) < plan.Records && _report.NowMs - Volatile.Read(ref _lastRecordMs) <= plan.IdleTimeout.TotalMilliseconds)
        {
            var deliveries = await consumer.PollAsync(MaxPoll, stop).UnlessStoppedAsync(stop).ConfigureAwait(false);
            if (deliveries is null)
            {
                break;
            }

            if (deliveries.Count == 0)
            {
                continue;
            }

            long bytes = 0;
            foreach (var delivery in deliveries)
            {
                bytes += (delivery.Key?.Length ?? 0) + (delivery.Value?.Length ?? 0);
                delivery.Accept();
            }

            now = new(_report.NowMs, now.Records + deliveries.Count, now.Bytes + bytes);
            Interlocked.Add(ref _records, deliveries.Count);
            Volatile.Write(ref _lastRecordMs, now.AtMs);
            if (plan.IsDetailed && now.AtMs - reported.AtMs >= plan.IntervalMs)
            {
                _report.Tell($"{Line(reported, now)} for share consumer {number}");
                reported = now;
            }
        }

        return now with { AtMs = _report.NowMs };
    }

    /// <summary>Kafka's columns: the amounts are totals, and the rates are those of the interval.</summary>
    private string Line(Progress from, Progress to)
    {
        var (megabytes, records) = Rates(from, to);
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{Date(from)}, {Date(to)}, {to.Bytes / Megabyte:F4}, {megabytes:F4}, {records:F4}, {to.Records}, {to.AtMs - from.AtMs}");
    }

    private static (double Megabytes, double Records) Rates(Progress from, Progress to)
    {
        double seconds = Math.Max(1, to.AtMs - from.AtMs) / 1000.0;
        return ((to.Bytes - from.Bytes) / Megabyte / seconds, (to.Records - from.Records) / seconds);
    }

    private string Date(Progress progress) => _report.Date(progress.AtMs);

    private void Show(Progress total)
    {
        if (_report.IsText)
        {
            _report.Tell(Line(default, total));
            return;
        }

        var (megabytes, records) = Rates(default, total);
        var listing = new Listing("Records read", "Start time", "End time", "MB", "MB per second", "Records", "Records per second", "Fetch ms");
        listing.Add(
            Date(default), Date(total), Math.Round(total.Bytes / Megabyte, 4), Math.Round(megabytes, 4), total.Records, Math.Round(records, 1), total.AtMs);
        run.Results.Show(listing, static _ => { });
    }

    /// <summary>What has been read up to a time, which counts from the start of the run.</summary>
    private readonly record struct Progress(long AtMs, long Records, long Bytes);
}
