using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Ensemble;

/// <summary>
/// Tracks how long each session has been idle, as the leader sees it. A new leader starts at zero, and a pause of the leader itself counts for at most one
/// tick, because no client could reach it then. A pure state machine, owned by the loop.
/// </summary>
internal sealed class SessionExpiry(int tickMs)
{
    private Dictionary<long, long> _silentMs = [];
    private long _checkedAt;

    public void Restart() => _silentMs.Clear();

    public void Heard(long sessionId) => _silentMs.Remove(sessionId);

    /// <summary>Returns the sessions that have just reached their timeout.</summary>
    public List<Session> Check(long now, IEnumerable<Session> sessions)
    {
        long elapsed = Math.Min(now - _checkedAt, tickMs);
        _checkedAt = now;
        _silentMs = sessions.ToDictionary(session => session.Id, session => _silentMs.TryGetValue(session.Id, out long before) ? before + elapsed : 0);
        List<Session> expired = [.. sessions.Where(session => _silentMs[session.Id] >= session.TimeoutMs)];
        expired.ForEach(session => _silentMs.Remove(session.Id));
        return expired;
    }
}
