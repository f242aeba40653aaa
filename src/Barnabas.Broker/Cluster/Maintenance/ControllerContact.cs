namespace Barnabas.Broker.Maintenance;

/// <summary>Knows whether a controller has accepted a heartbeat of this broker lately. Thread-safe; <see cref="Check"/> belongs to the storage loop.</summary>
/// <param name="heartbeats">Returns how many were accepted, or null in ZooKeeper mode, which has none.</param>
/// <param name="timeout">How long the contact lasts without a heartbeat.</param>
/// <param name="time">The clock.</param>
internal sealed class ControllerContact(Func<long?> heartbeats, TimeSpan timeout, TimeProvider time)
{
    private long? _count;
    private long _countedAt = time.GetTimestamp();

    public bool IsRecent => Age is not { } age || age <= timeout;

    /// <summary>The time since the last heartbeat. Null in ZooKeeper mode.</summary>
    public TimeSpan? Age => heartbeats() is null ? null : time.GetElapsedTime(Volatile.Read(ref _countedAt));

    /// <summary>Called once a second.</summary>
    public void Check()
    {
        long? count = heartbeats();
        if (count != _count)
        {
            _count = count;
            Volatile.Write(ref _countedAt, time.GetTimestamp());
        }
    }
}
