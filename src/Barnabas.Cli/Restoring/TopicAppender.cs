using Barnabas.Client;
using Barnabas.Client.Copying;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Restoring;

/// <summary>Writes saved batches to a new topic at their old offsets. Owned by one task.</summary>
internal sealed class TopicAppender(Invocation run, CopyWriter writer, string topic, Guid topicId, MirrorSetting setting, int partitions)
    : IDisposable
{
    private const int MaxPendingBytes = 8 << 20;
    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private readonly CopyBatches[] _pending = [.. Enumerable.Range(0, partitions).Select(static _ => new CopyBatches(0, 0))];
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
    public Task CatchUpAsync() => RepeatAsync(Enumerable.Range(0, partitions), IsAppended);

    public Task AppendAsync(int partition, ReadOnlyMemory<byte> batch)
    {
        if (_pending[partition].AddFetched(batch, aborted: null) is { } damage)
        {
            throw new ToolException($"{topic}-{partition} cannot be copied. {damage}");
        }

        _pendingBytes += batch.Length;
        return _pendingBytes < MaxPendingBytes ? Task.CompletedTask : FlushAsync();
    }

    public async Task FlushAsync()
    {
        long records = _pending.Sum(static batches => batches.Records);
        var filled = Enumerable.Range(0, partitions).Where(partition => !_pending[partition].IsEmpty);
        await RepeatAsync(filled, IsAppended).ConfigureAwait(false);
        Records += records;
        _pendingBytes = 0;
    }

    /// <summary>Waits until every leader has learned that the topic is no longer a copy, so that producers can start at once.</summary>
    public Task WaitUntilReleasedAsync() =>
        RepeatAsync(Enumerable.Range(0, partitions), static (_, result) => result.Error == ErrorCode.PolicyViolation);

    public void Dispose() => Array.ForEach(_pending, static batches => batches.Dispose());

    /// <summary>Keeps what the leader still lacks. If it has all, the next request waits until that is committed.</summary>
    private bool IsAppended(int partition, CopyResult result)
    {
        if (result.Error is not (ErrorCode.None or ErrorCode.OffsetOutOfRange))
        {
            return false;
        }

        using CopyBatches sent = _pending[partition];
        if (result.LogEnd < sent.ExpectedEnd)
        {
            throw new ToolException(
                $"{topic}-{partition} ends at {result.LogEnd} instead of {sent.End}: the partition has lost records.");
        }

        // It may be ahead, because another run with the same mark writes the same records.
        _pending[partition] = new CopyBatches(result.LogEnd, result.LogEnd);
        _pending[partition].AddFetched(sent.Bytes, aborted: null);
        return result.Error == ErrorCode.None && _pending[partition].IsEmpty;
    }

    private async Task RepeatAsync(IEnumerable<int> wanted, Func<int, CopyResult, bool> isDone)
    {
        TimeProvider time = run.Context.Time;
        long began = time.GetTimestamp();
        for (List<int> left = [.. wanted]; left.Count > 0;)
        {
            var appends = left.ConvertAll(index => new CopyAppend(new TopicPartition(topic, index), topicId, setting, _pending[index]));
            CopyResult[] results = await writer.AppendAsync(appends, run.Cancellation).ConfigureAwait(false);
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
                await Task.Delay(Backoff, time, run.Cancellation).ConfigureAwait(false);
            }
        }
    }
}
