using Barnabas.Network.Brokers;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// What a partition's leader knows about its followers. Every answer is false or null while another broker leads. Changes nothing, and is thread-safe.
/// </summary>
internal readonly struct FollowerFacts(Leadership leadership, ReplicationContext context)
{
    /// <summary>Whether nothing can be committed because a follower has not fetched in this leader epoch yet.</summary>
    public bool IsUnheard(int brokerId) => leadership.Ask(brokerId, static (leading, id) => leading.Unheard.Contains(id));

    /// <summary>Whether the sender of a fetch is the current process of a follower.</summary>
    public bool Include(int brokerId, long brokerEpoch) =>
        !IsOutdated(brokerId, brokerEpoch) && leadership.Ask(brokerId, static (leading, id) => leading.Find(id) is { IsAssigned: true });

    /// <summary>The leader may not have heard from the successor of a replaced process yet, but the metadata already has it.</summary>
    public bool IsOutdated(int brokerId, long brokerEpoch) =>
        (brokerEpoch != Follower.Unknown && brokerEpoch < context.ActiveEpochOf(brokerId) && !context.BrokerEpochsMayFall)
        || context.IsAbsent(brokerId, brokerEpoch);

    public bool IsInSync(int brokerId) => leadership.Ask(brokerId, static (leading, id) => leading.Isr.Contains(id));

    /// <summary>Returns the broker from which a consumer in a rack should read an offset, or null for this broker.</summary>
    public int? ReplicaNear(string rack, long offset) => context.ReplicaNear is { } choose
        ? leadership.Ask(
            (choose, rack, offset),
            static (leading, asked) => leading.IsReplicated ? asked.choose(asked.rack, leading.Having(asked.offset)) : null)
        : null;

    /// <summary>Commits must not wait for a throttle, and a follower that is only out because it was sick has to return soon.</summary>
    public bool IsExemptFromThrottle(int brokerId) =>
        leadership.Ask((brokerId, context), static (leading, asked) => IsExempt(leading, asked.brokerId, asked.context));

    /// <inheritdoc cref="Partition.HasSuccessor"/>
    public bool HasSuccessor() => leadership.Ask(0, static (leading, _) => leading.Having(leading.End).Any());

    /// <inheritdoc cref="LeaderState.PossibleSuccessors"/>
    public (int[] Followers, int Needed)? PossibleSuccessors() =>
        leadership.Ask<int, (int[], int)?>(0, static (leading, _) => leading.PossibleSuccessors());

    private static bool IsExempt(LeaderState leading, int brokerId, ReplicationContext context) =>
        leading.Find(brokerId) is { } follower
        && (follower is { IsBypassed: true, IsAdding: false }
            || leading.IsAwaited(follower, context.Time.MonotonicMs, context.MaxLagMs, context.ActiveEpochOf));
}
