using Barnabas.Broker.Background;
using Barnabas.Broker.Partitions;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Disk.Watching;
using Barnabas.Storage.Journaling;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Decides when a fetcher sends its next request. On a quick disk, the fetcher waits for the flush of each response, and
/// its next fetch confirms the records. On a slow disk, it fetches ahead of up to <see cref="MaxAhead"/> responses, and
/// confirms each flush when it ends. See docs/design/replication.md. Thread-safe.
/// </summary>
/// <param name="plan">The fetcher's plan.</param>
/// <param name="gate">The fetcher's lock, which also guards this class.</param>
/// <param name="runs">Numbers the runs.</param>
/// <param name="send">Sends a request that has no response, after the pending fetch. Never fails.</param>
/// <param name="tasks">Owns the waits for flushes.</param>
/// <param name="stopping">Ends all waits.</param>
internal sealed class FetcherFlushes(
    FetchPlan plan, Lock gate, FetchRuns runs, Func<FetchRequest, Task> send, NodeTasks tasks, CancellationToken stopping)
{
    /// <summary>Further responses would only wait for a round of the journal, so they may as well wait at the leader.</summary>
    public const int MaxAhead = RoundOverlap.Max;

    /// <summary>A healthy disk flushes within this time, so that its partitions miss no request.</summary>
    private static readonly TimeSpan MaxFlushWait = TimeSpan.FromMilliseconds(20);

    /// <summary>The longest time without a fetch, and between two reports of a late flush.</summary>
    private static readonly TimeSpan MaxSilence = TimeSpan.FromMilliseconds(320);

    private readonly TimeProvider _time = tasks.Time;

    /// <summary>The responses that the fetcher has gone ahead of, oldest first.</summary>
    private readonly List<Unflushed> _unflushed = [];

    /// <summary>The moving average of the time that the flushes of a response take.</summary>
    private TimeSpan _usual;

    /// <summary>Set while the fetcher waits for one of <see cref="_unflushed"/>. The fetcher continues within the call that completes it.</summary>
    private TaskCompletionSource? _room;

    /// <summary>Call it before a response is applied.</summary>
    public ResponseFlush Begin()
    {
        lock (gate)
        {
            bool goesAhead = plan.MayFetchAhead && _usual >= SyncSpeed.SlowSync && _unflushed.Count < MaxAhead;
            return new ResponseFlush(goesAhead ? runs : null);
        }
    }

    /// <summary>Starts the flushes of a response that has been applied. Completes when the next request should be sent.</summary>
    public async ValueTask EndAsync(ResponseFlush response)
    {
        long began = _time.GetTimestamp();
        if (response.Start() is not { } flushed)
        {
            return;
        }

        if (response.Disk is not { } disk)
        {
            await flushed.WaitAsync(MaxFlushWait, _time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            lock (gate)
            {
                OnTimed(began);
            }

            return;
        }

        var unflushed = new Unflushed(response.Ahead, flushed, disk, began);
        Task? room = null;
        TimeSpan limit;
        lock (gate)
        {
            _unflushed.Add(unflushed);
            limit = TimeSpan.FromTicks(Math.Clamp(2 * _usual.Ticks, MaxFlushWait.Ticks, MaxSilence.Ticks));
            if (_unflushed.Count >= MaxAhead)
            {
                _room = new TaskCompletionSource();
                room = _room.Task;
            }
        }

        StartConfirming(unflushed);
        if (room is not null)
        {
            await room.WaitAsync(limit, _time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            lock (gate)
            {
                _room = null;
            }
        }
    }

    /// <summary>Returns the longest wait for a flush, or null if none is late. Called under the lock, after <see cref="FetchPlan.Next"/>.</summary>
    /// <param name="diskOf">Returns the disk of a partition.</param>
    public FlushDelay? LongestDelay(Func<FollowedPartition, DiskActivity> diskOf)
    {
        FlushDelay? ahead = DelayAhead();
        if (plan.LongestFlushWait is not var (followed, waitedMs))
        {
            return ahead;
        }

        // The plan counts a wait only from the end of the fetcher's own.
        FlushDelay? leftOut = DelayOf(TimeSpan.FromMilliseconds(waitedMs) + MaxFlushWait, diskOf(followed));
        return leftOut is null || ahead?.WaitMs > leftOut.Value.WaitMs ? ahead : leftOut;
    }

    private static FlushDelay? DelayOf(TimeSpan wait, DiskActivity disk) => wait >= MaxFlushWait && disk.Steps.Recent is { } step
        ? new FlushDelay(int.CreateSaturating(wait.TotalMilliseconds), int.CreateSaturating(step.TotalMilliseconds))
        : null;

    private FlushDelay? DelayAhead() => _unflushed is [var oldest, ..] ? DelayOf(_time.GetElapsedTime(oldest.Began), oldest.Disk) : null;

    private void OnTimed(long began) => _usual += (_time.GetElapsedTime(began) - _usual) / 8;

    private void StartConfirming(Unflushed response) => tasks.Start("confirming a follower's flushes", () => ConfirmAsync(response));

    /// <summary>If one flush is late, the others are confirmed without it, and the leader learns the reason.</summary>
    private async Task ConfirmAsync(Unflushed response)
    {
        TimeSpan interval = MaxFlushWait;
        bool hasEnded = false;
        while (!hasEnded)
        {
            await response.Flushed.WaitAsync(interval, _time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (stopping.IsCancellationRequested)
            {
                return;
            }

            hasEnded = response.Flushed.IsCompleted;
            interval = TimeSpan.FromTicks(Math.Min(2 * interval.Ticks, MaxSilence.Ticks));
            if (hasEnded && TryResumeAfter(response))
            {
                return;
            }

            if (ConfirmationOf(response) is { } request)
            {
                await send(request).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Returns true if the fetcher has waited for this flush. Its next fetch is then the confirmation.</summary>
    private bool TryResumeAfter(Unflushed response)
    {
        TaskCompletionSource? room;
        lock (gate)
        {
            _unflushed.Remove(response);
            OnTimed(response.Began);
            plan.OnFlushed(response.Partitions);
            room = _room;
            _room = null;
        }

        room?.SetResult();
        return room is not null;
    }

    private FetchRequest? ConfirmationOf(Unflushed response)
    {
        lock (gate)
        {
            return plan.NextConfirmation(response.Partitions, DelayAhead(), _time.MonotonicMs);
        }
    }

    private sealed record Unflushed(IReadOnlyList<FollowedPartition> Partitions, Task Flushed, DiskActivity Disk, long Began);
}
