namespace Barnabas.Simulation.Nodes.Queues;

/// <summary>What has happened to one offset in one share group, on all leaders.</summary>
internal sealed class RecordHistory
{
    public int Deliveries { get; set; }

    public int HighestCount { get; set; }

    /// <summary>The highest leader epoch in which it was delivered.</summary>
    public int DeliveredIn { get; set; } = -1;

    /// <summary>How many accepts may have taken effect: all that a broker has received and not refused.</summary>
    public int Accepts { get; set; }

    /// <summary>Like <see cref="Accepts"/>.</summary>
    public int Rejects { get; set; }

    /// <summary>The first accept or reject that a leader has confirmed.</summary>
    public (AcknowledgeType Type, long Time, int LeaderEpoch)? Confirmed { get; set; }

    /// <summary>The latest delivery by each leader, until its member settles it.</summary>
    public List<RecordLock> Locks { get; } = [];

    public bool HasDeadLetter { get; set; }

    /// <summary>Whether a broker has logged that it dropped the record.</summary>
    public bool IsReported { get; set; }
}
