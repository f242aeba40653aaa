namespace Barnabas.Client.Consuming;

/// <summary>How a consumer closes. Immutable.</summary>
public sealed record CloseOptions
{
    /// <summary>Timeout for committing and leaving the group. After that, the consumer closes without having done so.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(30);

    public GroupMembershipOperation GroupMembership { get; init; } = GroupMembershipOperation.Default;
}
