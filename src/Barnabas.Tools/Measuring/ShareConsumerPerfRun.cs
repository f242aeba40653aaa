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

    private readonly Lock _printing = new();
    private readonly DateTimeOffset _start = run.Context.Time.GetLocalNow();
    private readonly long _began = run.Context.Time.GetTimestamp();
    private long _records;
    private long _lastRecordMs;

    private long NowMs => (long)run.Context.Time.GetElapsedTime(_began).TotalMilliseconds;

    private bool IsText => run.Results.Form != OutputForm.Json;

    public async Task<int> RunAsync(ShareConsumerOptions options, int count, bool showsConsumers, bool printsMetrics)
    {
        if (plan.HasHeader)
        {
            Tell("start.time, end.time, data.consumed.in.MB, MB.sec, nMsg.sec, data.consumed.in.nMsg, fetch.time.ms");
        }

        using var metrics = printsMetrics && IsText ? new MetricTable() : null;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(run.Cancellation);
        string[] clients = count == 1 ? [options.ClientId!] : [.. Enumerable.Range(1, count).Select(number => $"{options.ClientId}-{number}")];
        var results = await Task.WhenAll(clients.Select((client, at) => Task.Run(() => ConsumeAsync(options with { ClientId = client }, at + 1, stop))))
            .ConfigureAwait(false);
        long endMs = results.Max(static result => result.AtMs);
        if (showsConsumers)
        {
            foreach (var (at, result) in results.Index())
            {
                Tell($"Share consumer {at + 1} having client id {clients[at]} consumption metrics- {Line(default, result with { AtMs = endMs })}");
            }
        }

        if (_records < plan.Records && !run.Cancellation.IsCancellationRequested)
        {
            (IsText ? run.Out : run.Context.Error).WriteLine(plan.TimeoutWarning);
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
        while (Volatile.Read(ref _records) < plan.Records && NowMs - Volatile.Read(ref _lastRecordMs) <= plan.IdleTimeout.TotalMilliseconds)
        {
            IReadOnlyList<Delivery<byte[]?, byte[]?>> deliveries;
            try
            {
                deliveries = await consumer.PollAsync(MaxPoll, stop).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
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

            now = new(NowMs, now.Records + deliveries.Count, now.Bytes + bytes);
            Interlocked.Add(ref _records, deliveries.Count);
            Volatile.Write(ref _lastRecordMs, now.AtMs);
            if (plan.IsDetailed && now.AtMs - reported.AtMs >= plan.IntervalMs)
            {
                Tell($"{Line(reported, now)} for share consumer {number}");
                reported = now;
            }
        }

        return now with { AtMs = NowMs };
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

    private string Date(Progress progress) => plan.Dates.Text(_start.AddMilliseconds(progress.AtMs));

    private void Show(Progress total)
    {
        if (IsText)
        {
            Tell(Line(default, total));
            return;
        }

        var (megabytes, records) = Rates(default, total);
        var listing = new Listing("Records read", "Start time", "End time", "MB", "MB per second", "Records", "Records per second", "Fetch ms");
        listing.Add(
            Date(default), Date(total), Math.Round(total.Bytes / Megabyte, 4), Math.Round(megabytes, 4), total.Records, Math.Round(records, 1), total.AtMs);
        run.Results.Show(listing, static _ => { });
    }

    private void Tell(string line)
    {
        if (!IsText)
        {
            return;
        }

        lock (_printing)
        {
            run.Out.WriteLine(line);
            run.Out.Flush();
        }
    }

    /// <summary>What has been read up to a time, which counts from the start of the run.</summary>
    private readonly record struct Progress(long AtMs, long Records, long Bytes);
}
