using Barnabas.Client;
using Barnabas.Client.Copying;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Restoring;

/// <summary>
/// Writes saved batches to a new topic at their old offsets. A response waits for the flushes of all replicas, so the
/// next rounds of batches are read and sent meanwhile. Owned by one task.
/// </summary>
internal sealed class TopicAppender(
    CopyWriter writer,
    string topic,
    Guid topicId,
    MirrorSetting setting,
    int partitions,
    TimeProvider time,
    CancellationToken cancellation) : IAsyncDisposable
{
    internal const int RoundBytes = 4 << 20;
    internal const int MaxRoundsInFlight = 4;

    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private readonly Dictionary<int, CopyBatches> _pending =
        Enumerable.Range(0, partitions).ToDictionary(static partition => partition, static _ => new CopyBatches(0, 0));

    private readonly Queue<Round> _inFlight = new();
    private long _pendingBytes;

    /// <summary>How many records the cluster has acknowledged.</summary>
    public long Records { get; private set; }

    /// <summary>Leaves out the records below an offset, and lets the partition end there at least.</summary>
    public void SkipTo(int partition, long offset) => _pending[partition].SkipTo(offset);

    /// <summary>Where a partition ends once the pending batches are written.</summary>
    public long EndOf(int partition) => _pending[partition].End;

    /// <summary>
    /// Continues after whatever the partitions have, and fails unless the topic is still being filled. Nothing may be
    /// pending.
    /// </summary>
    public Task CatchUpAsync() => RepeatUntilAppendedAsync(_pending, Enumerable.Range(0, partitions));

    public Task AppendAsync(int partition, ReadOnlyMemory<byte> batch)
    {
        if (_pending[partition].AddFetched(batch, aborted: null) is { } damage)
        {
            throw new ToolException($"{topic}-{partition} cannot be copied. {damage}");
        }

        _pendingBytes += batch.Length;
        return _pendingBytes < RoundBytes ? Task.CompletedTask : SendAsync(unconfirmedRounds: MaxRoundsInFlight - 1);
    }

    /// <summary>Waits until the cluster has acknowledged all batches.</summary>
    public Task FlushAsync() => SendAsync(unconfirmedRounds: 0);

    /// <summary>Waits until every leader has learned that the topic is no longer a copy, so that producers can start at once.</summary>
    public Task WaitUntilReleasedAsync() =>
        RepeatAsync(_pending, Enumerable.Range(0, partitions), static (_, result) => result.Error == ErrorCode.PolicyViolation);

    /// <summary>Rounds are left in flight only if the copy has failed. Their requests still read the buffers.</summary>
    public async ValueTask DisposeAsync()
    {
        // The writer throws only if the run is cancelled.
        Task attempts = Task.WhenAll(_inFlight.Select(static round => round.FirstAttempt));
        await attempts.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        DisposeAll(_inFlight.SelectMany(static round => round.Batches.Values).Concat(_pending.Values));
    }

    private static void DisposeAll(IEnumerable<CopyBatches> all)
    {
        foreach (CopyBatches batches in all)
        {
            batches.Dispose();
        }
    }

    /// <summary>Sends the pending batches, and waits until no more than so many rounds are unconfirmed.</summary>
    private async Task SendAsync(int unconfirmedRounds)
    {
        List<int> filled = [.. Enumerable.Range(0, partitions).Where(partition => !_pending[partition].IsEmpty)];
        var batches = filled.ToDictionary(static partition => partition, partition => _pending[partition]);
        filled.ForEach(partition => ContinueAt(partition, batches[partition].End));
        _pendingBytes = 0;
        _inFlight.Enqueue(new Round(filled, batches, AttemptAsync(batches, filled)));

        // After a failure, a leader would refuse a new round until all earlier ones have been repeated.
        bool hasFailed = false;
        while (_inFlight.Count > (hasFailed ? 0 : unconfirmedRounds))
        {
            hasFailed |= !await ConfirmAsync(_inFlight.Peek()).ConfigureAwait(false);
            DisposeAll(_inFlight.Dequeue().Batches.Values);
        }
    }

    /// <summary>Repeats what the first attempt has not appended, and returns false if there was any. Nothing may be pending.</summary>
    private async Task<bool> ConfirmAsync(Round round)
    {
        long records = round.Batches.Values.Sum(static batches => batches.Records);
        CopyResult[] results = await round.FirstAttempt.ConfigureAwait(false);
        List<int> failed =
        [
            .. round.Partitions.Where((partition, index) =>
                results[index].Error != ErrorCode.None || results[index].LogEnd != round.Batches[partition].End),
        ];
        await RepeatUntilAppendedAsync(round.Batches, failed).ConfigureAwait(false);
        failed.ForEach(partition => ContinueAt(partition, Math.Max(EndOf(partition), round.Batches[partition].End)));
        Records += records;
        return failed.Count == 0;
    }

    private void ContinueAt(int partition, long end) => _pending[partition] = new CopyBatches(end, end);

    private Task RepeatUntilAppendedAsync(Dictionary<int, CopyBatches> batches, IEnumerable<int> wanted) =>
        RepeatAsync(batches, wanted, (partition, result) => IsAppended(batches, partition, result));

    /// <summary>Keeps what the leader still lacks. If it has all, the next request waits until that is committed.</summary>
    private bool IsAppended(Dictionary<int, CopyBatches> batches, int partition, CopyResult result)
    {
        if (result.Error is not (ErrorCode.None or ErrorCode.OffsetOutOfRange))
        {
            return false;
        }

        using CopyBatches sent = batches[partition];
        if (result.LogEnd < sent.ExpectedEnd)
        {
            throw new ToolException(
                $"{topic}-{partition} ends at {result.LogEnd} instead of {sent.End}: the partition has lost records.");
        }

        // It may be ahead, because another run with the same mark writes the same records.
        batches[partition] = new CopyBatches(result.LogEnd, result.LogEnd);
        batches[partition].AddFetched(sent.Bytes, aborted: null);
        return result.Error == ErrorCode.None && batches[partition].IsEmpty;
    }

    private Task<CopyResult[]> AttemptAsync(Dictionary<int, CopyBatches> batches, List<int> wanted) => writer.AppendAsync(
        wanted.ConvertAll(index => new CopyAppend(new TopicPartition(topic, index), topicId, setting, batches[index])),
        cancellation);

    private async Task RepeatAsync(
        Dictionary<int, CopyBatches> batches, IEnumerable<int> wanted, Func<int, CopyResult, bool> isDone)
    {
        long began = time.GetTimestamp();
        for (List<int> left = [.. wanted]; left.Count > 0;)
        {
            CopyResult[] results = await AttemptAsync(batches, left).ConfigureAwait(false);
            var failed = left.Zip(results).Where(one => !isDone(one.First, one.Second)).ToList();
            foreach (var (partition, result) in failed)
            {
                bool mayRetry = result.Error is ErrorCode.None or ErrorCode.OffsetOutOfRange || result.Error.IsRetriable;
                if (!mayRetry || time.GetElapsedTime(began) > Timeout)
                {
                    throw new ToolException($"{topic}-{partition} cannot be written: {result.Message ?? "its leader makes no progress."}");
                }
            }

            left = failed.ConvertAll(static one => one.First);
            if (left.Count > 0)
            {
                await Task.Delay(Backoff, time, cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>The batches that were sent together. The results are in the order of the partitions.</summary>
    private sealed record Round(List<int> Partitions, Dictionary<int, CopyBatches> Batches, Task<CopyResult[]> FirstAttempt);
}
