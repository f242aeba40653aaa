namespace Barnabas.Coordination.Sharing;

/// <summary>
/// A member within one share session. It is compared by reference, so the end of a session never releases what the member's next session has acquired.
/// </summary>
internal sealed class LockHolder(string memberId)
{
    public string MemberId => memberId;
}
