namespace Barnabas.Client.Consuming.Groups;

/// <summary>A member's progress in joining its group, in the classic protocol.</summary>
internal enum ClassicState
{
    /// <summary>Not subscribed, or has left.</summary>
    Idle,

    /// <summary>The application has to give up partitions before the member can join.</summary>
    Preparing,
    Joining,
    Syncing,

    /// <summary>There is a new assignment, which the application has not applied yet.</summary>
    Assigned,
    Stable,

    /// <summary>Left the group because the application does not poll; joins again when it does.</summary>
    Stale,
}
