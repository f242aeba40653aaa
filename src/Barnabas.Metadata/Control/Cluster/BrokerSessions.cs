namespace Barnabas.Metadata.Control.Cluster;

/// <summary>
/// Tracks when each broker last sent a heartbeat. Not replicated: a new controller gives every broker that is not fenced a fresh session. Owned by the
/// controller's loop.
/// </summary>
internal sealed class BrokerSessions(long timeoutMs)
{
    private readonly Dictionary<int, Session> _sessions = [];
    private readonly Dictionary<int, long> _controlledShutdownOffsets = [];

    /// <summary>The brokers that are waiting for the response to a heartbeat, and the offset up to which the log has to be committed first.</summary>
    private readonly Dictionary<int, long> _waiting = [];

    /// <summary>Heartbeats that have arrived since this time may still wait for the controller, so no later time counts as silence.</summary>
    public long HeardUntilMs { private get; set; } = long.MaxValue;

    public void Touch(int brokerId, long nowMs, long metadataOffset = -1) => _sessions[brokerId] = new Session(nowMs, metadataOffset);

    /// <summary>Keeps a session valid until its heartbeat is answered, because the broker sends no other before that.</summary>
    public void Hold(int brokerId, long untilOffset) => _waiting[brokerId] = untilOffset;

    /// <summary>Restarts the sessions whose heartbeats have been answered.</summary>
    public void Release(long committedOffset, long nowMs)
    {
        foreach ((int brokerId, long offset) in _waiting)
        {
            if (offset <= committedOffset)
            {
                _waiting.Remove(brokerId);
                Touch(brokerId, nowMs, MetadataOffset(brokerId));
            }
        }
    }

    public void Remove(int brokerId)
    {
        _waiting.Remove(brokerId);
        _sessions.Remove(brokerId);
        _controlledShutdownOffsets.Remove(brokerId);
    }

    /// <summary>Takes a quarter off a broker's session, if it has one.</summary>
    public void Shorten(int brokerId)
    {
        if (_sessions.TryGetValue(brokerId, out Session session))
        {
            _sessions[brokerId] = session with { LastContactMs = session.LastContactMs - (timeoutMs / 4) };
        }
    }

    public void Clear()
    {
        _waiting.Clear();
        _sessions.Clear();
        _controlledShutdownOffsets.Clear();
    }

    /// <summary>Remembers the offset after the records that move leadership away from a broker that is shutting down.</summary>
    public void StartControlledShutdown(int brokerId, long offset) => _controlledShutdownOffsets[brokerId] = offset;

    public long ControlledShutdownOffset(int brokerId) => _controlledShutdownOffsets.GetValueOrDefault(brokerId, -1);

    public bool IsValid(int brokerId, long nowMs) => SilenceMs(brokerId, nowMs) < timeoutMs;

    /// <summary>For how long the broker could have sent its next heartbeat; very long if it has no session.</summary>
    public long SilenceMs(int brokerId, long nowMs)
    {
        if (_waiting.ContainsKey(brokerId))
        {
            return 0;
        }

        return _sessions.TryGetValue(brokerId, out Session session) ? Math.Min(nowMs, HeardUntilMs) - session.LastContactMs : long.MaxValue;
    }

    /// <summary>When the next valid session expires unless its broker has sent a heartbeat, which may be in the past; null if there is none.</summary>
    public long? NextEndMs(long nowMs) =>
        _sessions.Values.Select(session => (long?)session.LastContactMs + timeoutMs).Where(end => end > Math.Min(nowMs, HeardUntilMs)).Min();

    /// <summary>How far the broker has reported reading the metadata log, or -1 if it has not reported yet.</summary>
    public long MetadataOffset(int brokerId) => _sessions.TryGetValue(brokerId, out Session session) ? session.MetadataOffset : -1;

    private readonly record struct Session(long LastContactMs, long MetadataOffset);
}
