namespace Barnabas.Coordination.Sharing;

/// <summary>
/// A member within one share session. It is compared by reference, so the end of a session never releases what the member's next session has acquired.
/// </summary>
internal sealed class LockHolder(string memberId)
{
    private volatile bool _isPaused;

    public string MemberId => memberId;

    /// <summary>Whether the member has said that it waits for the end of an outage. Set by the session's requests.</summary>
    public bool IsPaused { get => _isPaused; set => _isPaused = value; }
}
