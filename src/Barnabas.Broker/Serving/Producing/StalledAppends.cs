using Barnabas.Broker.Partitions;
using Barnabas.Broker.Requests;
using Barnabas.Memory;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Disk.Watching;
using Barnabas.Storage.Records;
using Barnabas.Threading;

namespace Barnabas.Broker.Producing;

/// <summary>
/// Appends off the network thread, and lets a batch wait without a thread for a disk or for memory. Waiting keeps the producer's order, which an error would not
/// without idempotence. But a waiting request keeps its share of the request queue, so only some may wait. Thread-safe.
/// </summary>
/// <param name="threads">Continue the appends.</param>
/// <param name="time">For the timeouts of the requests.</param>
/// <param name="queuedRequests"><c>queued.max.requests</c></param>
/// <param name="queuedBytes"><c>queued.max.request.bytes</c>; not positive for no limit.</param>
internal sealed class StalledAppends(Threads threads, TimeProvider time, int queuedRequests, long queuedBytes)
{
    private const long MaxBytesWithoutLimit = 64 << 20;

    /// <summary>Each attempt decompresses the batch again, so the backoff grows with the time that it has waited.</summary>
    private const int MinBackoffMs = 50;
    private const int MaxBackoffMs = 2000;

    private readonly int _maxRequests = queuedRequests / 2;
    private readonly long _maxBytes = queuedBytes > 0 ? queuedBytes / 2 : MaxBytesWithoutLimit;

    // Guards the fields below.
    private readonly Lock _gate = new();
    private readonly Dictionary<RequestContext, int> _batchesByRequest = [];
    private long _bytes;

    public static AppendResult Refusal(Partition partition) =>
        AppendResult.Failed(ErrorCode.KafkaStorageError, $"The disk of {partition.Id} is stalled, and too many requests wait for it.");

    /// <summary>Whether an append would wait behind a flush that hangs, and too many requests wait already.</summary>
    public bool IsCrowded(RequestContext context, Partition partition, int bytes)
    {
        if (partition.Log is not { Activity.IsOverdue: true, Flusher.IsDue: true })
        {
            return false;
        }

        lock (_gate)
        {
            return !HasRoomFor(context, bytes);
        }
    }

    /// <summary>Counts an append that waits for its flush, and ends that wait at the request's timeout. The flush goes on.</summary>
    /// <returns>False if nothing was appended, because there is no memory for the decompressed records just now.</returns>
    public bool LimitUnlessBusy(
        RequestContext context, ValueTask<AppendResult> appended, int bytes, int timeoutMs, out ValueTask<AppendResult> limited)
    {
        if (!appended.IsCompletedSuccessfully)
        {
            limited = new(WaitForFlushAsync(context, appended.AsTask(), bytes, timeoutMs));
            return true;
        }

        AppendResult result = appended.Result;
        limited = new(result);
        return result.ErrorCode != DecompressionMemory.Busy;
    }

    /// <summary>Appends a request's batches for one partition. The caller has to hold back the next request of the connection.</summary>
    /// <returns>Completes with the write. The inner task also waits for a flush that is due.</returns>
    public async Task<Task<AppendResult>> WriteAsync(
        RequestContext context, Partition partition, Memory<byte> batches, int timeoutMs, Arrival? copied = null)
    {
        long began = time.GetTimestamp();
        bool isBusy = false;
        while (true)
        {
            // Checked on the disk's thread too, because the work may have been queued behind the threads that got stuck.
            if (!partition.Log.Activity.WritesHang && await context.RunUnordered(AppendUnlessStalled).ConfigureAwait(false) is { } result)
            {
                if (isBusy && await TryWaitForMemoryAsync(context, batches.Length, began, timeoutMs).ConfigureAwait(false))
                {
                    continue;
                }

                return result;
            }

            var disk = partition.Log.Activity;
            var left = TimeSpan.FromMilliseconds(timeoutMs) - time.GetElapsedTime(began);
            if (left <= TimeSpan.Zero)
            {
                return Failed(ErrorCode.RequestTimedOut, $"The disk of {partition.Id} is stalled. Nothing was appended.");
            }

            if (!TryAdmit(context, batches.Length))
            {
                return Task.FromResult(Refusal(partition));
            }

            try
            {
                await WaitForAsync(disk, left).ConfigureAwait(false);
            }
            finally
            {
                Release(context, batches.Length);
            }

            if (!partition.Role.IsLeader || partition.IsDeposed)
            {
                // A log on a disk that hangs learns its new role only later.
                return NoLongerLeader();
            }
        }

        static Task<AppendResult> Failed(ErrorCode error, string message) => Task.FromResult(AppendResult.Failed(error, message));

        Task<AppendResult> NoLongerLeader() => Failed(ErrorCode.NotLeaderOrFollower, $"The leadership of {partition.Id} has changed in the meantime.");

        Task<AppendResult>? AppendUnlessStalled()
        {
            if (partition.IsDeposed)
            {
                isBusy = false;
                return NoLongerLeader();
            }

            if (partition.Log.Activity.WritesHang)
            {
                return null;
            }

            isBusy = !LimitUnlessBusy(context, partition.AppendAsync(batches, copied), batches.Length, timeoutMs, out var appended);
            return appended.AsTask();
        }
    }

    private async Task<bool> TryWaitForMemoryAsync(RequestContext context, int bytes, long began, int timeoutMs)
    {
        double waitedMs = time.GetElapsedTime(began).TotalMilliseconds;
        double backoffMs = Math.Clamp(waitedMs, MinBackoffMs, MaxBackoffMs);

        // The waiting batches must not hold the memory that they wait for.
        long maxBytes = (context.Memory?.Budget.LimitOf(BudgetPool.Work) ?? 0) / 4;
        if (waitedMs + backoffMs > timeoutMs || context.ConnectionClosed.IsCancellationRequested || !TryAdmit(context, bytes, maxBytes))
        {
            return false;
        }

        await threads.Delay(TimeSpan.FromMilliseconds(backoffMs), time, CancellationToken.None).ConfigureAwait(false);
        Release(context, bytes);
        return true;
    }

    private async Task WaitForAsync(DiskActivity disk, TimeSpan timeout)
    {
        var ended = new Completion(threads);
        Action end = ended.Complete;
        using var timer = time.CreateTimer(_ => end(), null, timeout, Timeout.InfiniteTimeSpan);
        disk.WritesResumed += end;
        if (disk.WritesHang)
        {
            await ended.Task.ConfigureAwait(false);
        }

        disk.WritesResumed -= end;
    }

    private async Task<AppendResult> WaitForFlushAsync(RequestContext context, Task<AppendResult> flushed, int bytes, int timeoutMs)
    {
        lock (_gate)
        {
            Admit(context, bytes);
        }

        try
        {
            return await flushed.WaitAsync(TimeSpan.FromMilliseconds(Math.Max(timeoutMs, RequiredAcks.MinTimeoutMs)), time).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return AppendResult.Failed(ErrorCode.RequestTimedOut, "The records were appended, but the disk has not flushed them yet.");
        }
        finally
        {
            Release(context, bytes);
        }
    }

    private bool TryAdmit(RequestContext request, int bytes, long maxBytes = long.MaxValue)
    {
        lock (_gate)
        {
            if (!HasRoomFor(request, bytes) || _bytes + bytes > maxBytes)
            {
                return false;
            }

            Admit(request, bytes);
            return true;
        }
    }

    private bool HasRoomFor(RequestContext request, int bytes) =>
        _bytes + bytes <= _maxBytes && (_batchesByRequest.Count < _maxRequests || _batchesByRequest.ContainsKey(request));

    private void Admit(RequestContext request, int bytes)
    {
        _batchesByRequest[request] = _batchesByRequest.GetValueOrDefault(request) + 1;
        _bytes += bytes;
    }

    private void Release(RequestContext request, int bytes)
    {
        lock (_gate)
        {
            _bytes -= bytes;
            if (--_batchesByRequest[request] == 0)
            {
                _batchesByRequest.Remove(request);
            }
        }
    }
}
