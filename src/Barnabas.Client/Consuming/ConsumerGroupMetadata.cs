namespace Barnabas.Client.Consuming;

/// <summary>
/// A consumer's identity in its group, for a producer that commits the consumer's offsets in a transaction (KIP-447). The group refuses them if the membership
/// has ended. Immutable.
/// </summary>
/// <param name="GroupId"><c>group.id</c></param>
/// <param name="GenerationId">The generation in the classic protocol, the member epoch in the consumer protocol; -1 if the consumer never was a member, in
/// which case the group checks nothing.</param>
/// <param name="MemberId">Empty if the consumer never was a member.</param>
/// <param name="GroupInstanceId"><c>group.instance.id</c>; null if the consumer is not a static member.</param>
public sealed record ConsumerGroupMetadata(string GroupId, int GenerationId = -1, string MemberId = "", string? GroupInstanceId = null)
{
    /// <summary>Returns the consumer's note for those offsets in a topic that have no metadata. It is not part of the value.</summary>
    internal Func<string, string>? NoteOf { get; init; }

    public bool Equals(ConsumerGroupMetadata? other) => other is not null
        && (GroupId, GenerationId, MemberId, GroupInstanceId) == (other.GroupId, other.GenerationId, other.MemberId, other.GroupInstanceId);

    public override int GetHashCode() => HashCode.Combine(GroupId, GenerationId, MemberId, GroupInstanceId);
}
