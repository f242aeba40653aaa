using System.Collections.Immutable;
using Barnabas.Metadata.Images;

namespace Barnabas.Metadata.Control.Recovery;

/// <summary>
/// A partition that has several replicas and no leader, in one leader epoch and with one list of replicas, and what these
/// have reported. Owned by the controller's loop.
/// </summary>
internal sealed class WaitingPartition(Guid topicId, int index, int leaderEpoch, ImmutableArray<int> replicas)
{
    /// <summary>Parallel to the replicas.</summary>
    private (long BrokerEpoch, ReplicaLog? Log)[]? _reports;

    public Guid TopicId => topicId;

    public int Index => index;

    public int LeaderEpoch => leaderEpoch;

    public ImmutableArray<int> Replicas => replicas;

    /// <summary>When the running replicas have had their time to report. Null while none runs.</summary>
    public long? DeadlineMs { get; set; }

    /// <summary>Whether the partition is queued for the next review.</summary>
    public bool HasNews { get; set; }

    /// <summary>Whether the partition is queued for a review at its deadline, or at an earlier one that no longer holds.</summary>
    public bool IsTimed { get; set; }

    public bool HasEnded { get; private set; }

    /// <summary>Returns what this registration of a broker has reported, or null.</summary>
    public ReplicaLog? LogOf(BrokerRegistration? broker) =>
        broker is not null && _reports is not null && replicas.AsSpan().IndexOf(broker.Id) is >= 0 and var at && _reports[at].BrokerEpoch == broker.Epoch
            ? _reports[at].Log
            : null;

    public void Report(int brokerId, long brokerEpoch, ReplicaLog log)
    {
        _reports ??= new (long, ReplicaLog?)[replicas.Length];

        // Most replicas have equal logs, and a million partitions may wait.
        foreach (var (_, other) in _reports)
        {
            log = other is not null && other.IsSameAs(log) ? other : log;
        }

        _reports[replicas.IndexOf(brokerId)] = (brokerEpoch, log);
    }

    /// <summary>Keeps what still holds after a change of the replicas.</summary>
    public void TakeOver(WaitingPartition earlier)
    {
        DeadlineMs = earlier.DeadlineMs;
        foreach (var (at, (brokerEpoch, log)) in (earlier._reports ?? []).Index())
        {
            if (log is not null && replicas.Contains(earlier.Replicas[at]))
            {
                Report(earlier.Replicas[at], brokerEpoch, log);
            }
        }
    }

    public void End()
    {
        HasEnded = true;
        _reports = null;
    }
}
