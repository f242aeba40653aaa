using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Wire;

namespace Barnabas.Client.Consuming.Groups;

/// <summary>
/// A consumer's membership in its group: a pure state machine, with one implementation for each protocol. Called under one lock, by the group's loop, which
/// carries out its steps, and by the application's thread, which polls and applies rebalances.
/// </summary>
internal interface IGroupMembership
{
    MemberIdentity Identity { get; }

    /// <summary>
    /// The last membership, even if it has ended; <see cref="MemberIdentity.Nobody"/> before the first one and after the application has left. Others commit
    /// this consumer's offsets under this identity, and the group refuses them if the membership has ended.
    /// </summary>
    MemberIdentity Latest { get; }

    /// <summary>The change that the application has to apply before the rebalance can continue; null if there is none.</summary>
    Rebalance? Pending { get; }

    /// <summary>A request for a member id is in flight.</summary>
    bool AwaitsMemberId { get; }

    /// <summary>Another member holds the <c>group.instance.id</c>; this one waits until that member's session times out.</summary>
    bool AwaitsInstance { get; }

    /// <summary>The membership waits for the metadata of topics that it was assigned, or has to assign.</summary>
    bool NeedsMetadata { get; }

    /// <summary>Topics that the metadata needs for the group, in addition to the subscribed ones.</summary>
    IReadOnlyCollection<string> GroupTopics { get; }

    /// <summary>The error that a poll has to throw; null if there is none. One that is not fatal is returned once, and the membership tries again.</summary>
    KafkaException? TakeFailure();

    MembershipStep Next(long nowMs);

    /// <summary>Handles the response to a request returned by <see cref="Next"/>.</summary>
    void OnResponse(MembershipStep.Ask ask, IResponse response, long nowMs);

    /// <summary>A request returned by <see cref="Next"/> failed without a response.</summary>
    void OnFailure(MembershipStep.Ask ask, KafkaException failure, long nowMs);

    void Subscribe(GroupSubscription subscription, long nowMs);

    void OnMetadata(ClusterView view, long nowMs);

    /// <summary>Returns true if the member had left for lack of polls, and now joins again.</summary>
    bool OnPoll(long nowMs);

    /// <summary>Requests a rebalance, unless one is in progress. False if the protocol has no such request.</summary>
    bool Rejoin(string reason);

    /// <summary>
    /// The application has applied a change. If <see cref="Pending"/> is a different one by now, the revoked partitions are still removed, but the assigned
    /// ones are ignored.
    /// </summary>
    void OnRebalanced(Rebalance rebalance, long nowMs);

    /// <summary>
    /// Returns the request that leaves the group; null if none is needed. The state machine is idle afterwards. The caller must have given up the partitions
    /// first.
    /// </summary>
    MembershipStep.Ask? Leave(GroupMembershipOperation operation, string reason);
}
