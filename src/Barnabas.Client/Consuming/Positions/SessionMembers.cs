namespace Barnabas.Client.Consuming.Positions;

/// <summary>
/// The partitions that every fetch from one broker covers, whether or not the request names them. Each <see cref="PartitionState"/> reports when it joins or
/// leaves. Guarded by the lock of the <see cref="Assignment"/>.
/// </summary>
internal sealed class SessionMembers
{
    public int Count { get; private set; }

    /// <summary>Whether a fetch for these partitions is in flight.</summary>
    public bool IsInFlight { get; set; }

    /// <summary>Whether the next fetch waits until the application has read more of the buffer.</summary>
    public bool AwaitsRoom { get; set; }

    /// <summary>When the broker last responded to a fetch.</summary>
    public long? RespondedMs { get; set; }

    /// <summary>The partitions that have left since the last request, and that the next one tells the broker to forget.</summary>
    public HashSet<TopicPartition> Left { get; } = [];

    public void Add(TopicPartition partition)
    {
        Count++;
        Left.Remove(partition);
    }

    public void Remove(TopicPartition partition)
    {
        Count--;
        Left.Add(partition);
    }
}
