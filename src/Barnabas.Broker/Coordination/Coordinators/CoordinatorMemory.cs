using System.Runtime.InteropServices;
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
    private const int KeysPerMsOfLeisure = 2;
    private const int MaxLeisureMs = 60_000;

    private readonly TimeSpan _interval = TimeSpan.FromSeconds(2);
    private readonly TimeSpan _timeout = TimeSpan.FromSeconds(20);
    private readonly OnceAMinute _warnings = new(tasks.Time);

    // Guards the fields below.
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Entry> _entries = new(StringComparer.Ordinal);
    private readonly Dictionary<string, MemoryLease> _leases = new(StringComparer.Ordinal);
    private int _round;
    private long _measuredAt = tasks.Time.GetTimestamp();
    private TimeSpan _took;
    private bool _isMeasuring;
    private bool _hasRefused;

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
            tasks.Start("measuring a coordinator's memory", () => tasks.Threads.Run(() => MeasureAsync(_timeout)));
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

    /// <summary>Measures the shards, unless that has just been done. Does not wait long for a shard that is stuck.</summary>
    public Task RefreshAsync() => TryBeginMeasuring() ? MeasureAsync(_interval) : Task.CompletedTask;

    private bool TryGrow(ref string owner, string key, long growth)
    {
        lock (_gate)
        {
            Entry known = _entries.GetValueOrDefault(key);
            MemoryLease lease = known.Lease is { Owner: not MemoryOwners.Node } ? known.Lease : LeaseOf(owner);
            owner = lease.Owner;
            if (!lease.TryGrow(growth))
            {
                _hasRefused = true;
                return false;
            }

            if (known.Lease is not null && known.Lease != lease)
            {
                lease.ForceGrow(known.Bytes);
                known.Lease.Shrink(known.Bytes);
            }

            _entries[key] = new Entry(lease, known.Bytes + growth, _round);
            return true;
        }
    }

    private bool TryBeginMeasuring()
    {
        lock (_gate)
        {
            // Measuring a million keys takes a while, and exact figures decide nothing while the budget has much room.
            bool isUrgent = _hasRefused || budget.IsCrowded(BudgetPool.State);
            TimeSpan leisure = TimeSpan.FromMilliseconds(isUrgent ? 0 : Math.Min(_entries.Count / KeysPerMsOfLeisure, MaxLeisureMs));
            if (_isMeasuring || tasks.Time.GetElapsedTime(_measuredAt) < _interval + (4 * _took) + leisure)
            {
                return false;
            }

            _isMeasuring = true;
            _hasRefused = false;
            _round++;
            return true;
        }
    }

    private async Task MeasureAsync(TimeSpan timeout)
    {
        long began = tasks.Time.GetTimestamp();
        await coordinator.SampleAsync((shard, _) => Record(measure(shard)), timeout, tasks.Time).ConfigureAwait(false);
        lock (_gate)
        {
            _isMeasuring = false;
            _measuredAt = tasks.Time.GetTimestamp();
            _took = tasks.Time.GetElapsedTime(began);

            // After a timeout, a missing key may belong to a shard that has not had its turn.
            if (_took < timeout / 2)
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
                ref Entry entry = ref CollectionsMarshal.GetValueRefOrAddDefault(_entries, key, out _);
                MemoryLease lease = entry.Lease ?? LeaseOf(MemoryOwners.Node);
                lease.ForceGrow(bytes - entry.Bytes);
                entry = new Entry(lease, bytes, _round);
            }
        }
    }

    private void RemoveMissing()
    {
        foreach ((string key, Entry entry) in _entries)
        {
            if (entry.Round != _round)
            {
                entry.Lease?.Shrink(entry.Bytes);
                _entries.Remove(key);
            }
        }

        foreach (MemoryLease unused in _leases.Values.Where(static lease => lease.Bytes == 0))
        {
            _leases.Remove(unused.Owner);
        }
    }

    private MemoryLease LeaseOf(string owner) =>
        CollectionsMarshal.GetValueRefOrAddDefault(_leases, owner, out _) ??= budget.Open(owner, use);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "A request was answered with COORDINATOR_NOT_AVAILABLE. {Reason} This is logged at most once a minute.")]
    private static partial void LogRefused(ILogger logger, string reason);

    /// <summary>A key's part of its owner's lease.</summary>
    private readonly record struct Entry(MemoryLease? Lease, long Bytes, int Round);
}
