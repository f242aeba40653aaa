using Barnabas.Broker.Background;
using Barnabas.Coordination.Runtime;
using Barnabas.Memory;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Errors;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Coordinators;

/// <summary>
/// Counts the state of a coordinator in the memory budget, by group or transactional id. A request reserves what it may
/// add, and a later measurement of the shards corrects that, so the state machines know nothing of the budget, and load
/// whatever is stored. A key belongs to the first client that makes it grow. Thread-safe.
/// </summary>
internal sealed partial class CoordinatorMemory<TShard>(
    HostedCoordinator<TShard> coordinator,
    Func<TShard, IEnumerable<(string Key, long Bytes)>> measure,
    MemoryBudget budget,
    MemoryUse use,
    NodeTasks tasks,
    ILogger logger)
    where TShard : class, ICoordinatorShard
{
    private readonly TimeSpan _interval = TimeSpan.FromSeconds(2);
    private readonly OnceAMinute _warnings = new(tasks.Time);

    // Guards the fields below.
    private readonly Lock _gate = new();
    private readonly Dictionary<string, (MemoryLease Lease, long Round)> _entries = new(StringComparer.Ordinal);
    private long _round;
    private long _measuredAt = tasks.Time.GetTimestamp();
    private bool _isMeasuring;

    /// <summary>Call it on the key's shard. If there is no room, it answers with an error that clients retry, and returns false.</summary>
    public bool Admit<TResponse>(string owner, string key, long growth, PendingReply<TResponse> reply)
        where TResponse : class
    {
        if (growth <= 0)
        {
            return true;
        }

        if (TryBeginMeasuring())
        {
            tasks.Start("measuring a coordinator's memory", () => tasks.Threads.Run(MeasureAsync));
        }

        if (TryGrow(ref owner, key, growth))
        {
            return true;
        }

        if (_warnings.TryPass())
        {
            LogRefused(logger, budget.Refusal(owner, use, growth));
        }

        reply.Fail(ErrorCode.CoordinatorNotAvailable);
        return false;
    }

    /// <summary>Measures the shards, unless that has just been done.</summary>
    public Task RefreshAsync() => TryBeginMeasuring() ? MeasureAsync() : Task.CompletedTask;

    private bool TryGrow(ref string owner, string key, long growth)
    {
        lock (_gate)
        {
            MemoryLease? known = _entries.GetValueOrDefault(key).Lease;
            MemoryLease lease = known is { Owner: not MemoryOwners.Node } ? known : budget.Open(owner, use);
            owner = lease.Owner;
            if (!lease.TryGrow(growth))
            {
                return false;
            }

            if (known is not null && known != lease)
            {
                lease.ForceGrow(known.Bytes);
                known.Dispose();
            }

            _entries[key] = (lease, _round);
            return true;
        }
    }

    private bool TryBeginMeasuring()
    {
        lock (_gate)
        {
            if (_isMeasuring || tasks.Time.GetElapsedTime(_measuredAt) < _interval)
            {
                return false;
            }

            _isMeasuring = true;
            _round++;
            return true;
        }
    }

    private async Task MeasureAsync()
    {
        long began = tasks.Time.GetTimestamp();
        await coordinator.SampleAsync((shard, _) => Record(measure(shard)), _interval, tasks.Time).ConfigureAwait(false);
        lock (_gate)
        {
            _isMeasuring = false;
            _measuredAt = tasks.Time.GetTimestamp();

            // After a timeout, a missing key may belong to a shard that has not had its turn.
            if (tasks.Time.GetElapsedTime(began) < _interval / 2)
            {
                RemoveMissing();
            }
        }
    }

    private void Record(IEnumerable<(string Key, long Bytes)> sizes)
    {
        foreach ((string key, long bytes) in sizes)
        {
            lock (_gate)
            {
                MemoryLease lease = _entries.GetValueOrDefault(key).Lease ?? budget.Open(MemoryOwners.Node, use);
                lease.ForceResize(bytes);
                _entries[key] = (lease, _round);
            }
        }
    }

    private void RemoveMissing()
    {
        foreach ((string key, (MemoryLease lease, long round)) in _entries)
        {
            if (round != _round)
            {
                lease.Dispose();
                _entries.Remove(key);
            }
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "A request was answered with COORDINATOR_NOT_AVAILABLE. {Reason} This is logged at most once a minute.")]
    private static partial void LogRefused(ILogger logger, string reason);
}
