using System.Collections.Immutable;
using Barnabas.Metadata.Sickness;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// The brokers that the leaders on this broker do not wait for: those that hold up commits, and those that the controller
/// calls sick. One loop calls <see cref="Review"/> and <see cref="Clear"/>. The other members are thread-safe.
/// </summary>
/// <param name="activeEpochOf">See <see cref="ReplicationContext.ActiveEpochOf"/>.</param>
internal sealed class FollowerLinks(Func<int, long?> activeEpochOf)
{
    private readonly SortedDictionary<int, FollowerLink> _links = [];
    private volatile ImmutableSortedDictionary<int, SickBroker> _sick = ImmutableSortedDictionary<int, SickBroker>.Empty;
    private Report? _report;

    /// <summary>The followers' longest waits since the last review, each with the shortest step. Guarded by itself.</summary>
    private readonly SortedDictionary<int, FlushDelay> _delays = [];

    /// <summary>The brokers that are sick or on probation, by id. This broker and fenced ones may be among them.</summary>
    public ImmutableSortedDictionary<int, SickBroker> Sick => _sick;

    public SickBroker? Find(int brokerId) => _sick.TryGetValue(brokerId, out SickBroker? sick) ? sick : null;

    /// <summary>Takes the controller's verdicts for the next review.</summary>
    public void OnReported(IReadOnlyList<SickBroker> sick, long nowMs) => Volatile.Write(ref _report, new Report(sick, nowMs));

    /// <summary>Takes what a follower says about its flushes, for the next review.</summary>
    public void OnFlushDelay(int brokerId, FlushDelay delay)
    {
        if (activeEpochOf(brokerId) is null)
        {
            return;
        }

        lock (_delays)
        {
            _delays[brokerId] = _delays.TryGetValue(brokerId, out FlushDelay known)
                ? new FlushDelay(Math.Max(known.WaitMs, delay.WaitMs), Math.Min(known.SyncStepMs, delay.SyncStepMs))
                : delay;
        }
    }

    /// <summary>Returns the link to a running broker, or null. A broker that has restarted begins with a clean record.</summary>
    public FollowerLink? To(int brokerId) => activeEpochOf(brokerId) is { } epoch ? To(brokerId, epoch) : null;

    /// <summary>
    /// Samples the busy partitions, judges the links, and lets the partitions act on new verdicts. The followers' disks are
    /// compared with <paramref name="ownFlushMs"/>, the time of a flush on this broker.
    /// </summary>
    public void Review(FollowerChecks checks, PartitionTable table, long nowMs, bool wasPaused, long ownFlushMs = 0)
    {
        foreach (var (id, delay) in TakeDelays())
        {
            if (SyncQueue.Explains(delay.SyncStepMs, ownFlushMs))
            {
                To(id)?.OnQueued(delay.WaitMs, nowMs);
            }
        }

        foreach (Partition partition in checks.Unsettled())
        {
            partition.SampleFollowers();
        }

        if (Interlocked.Exchange(ref _report, null) is { } report)
        {
            foreach (SickBroker sick in report.Sick.Where(sick => !HasRestarted(sick.Id, sick.Epoch)))
            {
                To(sick.Id, sick.Epoch).OnReported(sick, report.AtMs);
            }
        }

        var verdicts = ImmutableSortedDictionary<int, SickBroker>.Empty;
        foreach (var (id, link) in _links)
        {
            link.Judge(nowMs, wasPaused);
            if (link.Verdict is { } verdict && !HasRestarted(id, link.Epoch))
            {
                verdicts = verdicts.Add(id, verdict);
            }
        }

        // From then on, each fetch makes its partition look at the verdicts.
        bool hasNewSymptom = verdicts.Values.Any(
            verdict => !verdict.IsRecovering && !(Find(verdict.Id) is { IsRecovering: false } known && known.Symptom == verdict.Symptom));
        _sick = verdicts;
        foreach (Partition partition in hasNewSymptom ? table.Topics.SelectMany(static topic => topic.Hosted) : [])
        {
            partition.OnFollowerSick();
        }
    }

    /// <summary>Trusts all brokers again.</summary>
    public void Clear()
    {
        _links.Clear();
        TakeDelays();
        _sick = ImmutableSortedDictionary<int, SickBroker>.Empty;
    }

    private KeyValuePair<int, FlushDelay>[] TakeDelays()
    {
        lock (_delays)
        {
            KeyValuePair<int, FlushDelay>[] delays = [.. _delays];
            _delays.Clear();
            return delays;
        }
    }

    private bool HasRestarted(int brokerId, long epoch) => activeEpochOf(brokerId) is { } active && active != epoch;

    private FollowerLink To(int brokerId, long epoch)
    {
        if (!_links.TryGetValue(brokerId, out FollowerLink? link) || link.Epoch != epoch)
        {
            link = new FollowerLink(brokerId, epoch);
            _links[brokerId] = link;
        }

        return link;
    }

    private sealed record Report(IReadOnlyList<SickBroker> Sick, long AtMs);
}
