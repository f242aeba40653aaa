using Barnabas.Raft.Voters;

namespace Barnabas.Raft.Quorum;

/// <summary>The state of the quorum as DescribeQuorum reports it. Immutable.</summary>
internal sealed record QuorumDescription(
    LeaderAndEpoch Leader,
    long HighWatermark,
    IReadOnlyList<QuorumDescription.Replica> Voters,
    IReadOnlyList<QuorumDescription.Replica> Observers)
{
    /// <summary>The level of the feature <c>kraft.version</c>.</summary>
    internal short KRaftVersion { get; init; }

    /// <inheritdoc cref="Consensus.QuorumMachine.CommittedVoters"/>
    internal int CommittedVoters { get; init; }

    /// <summary>Whether this node is one of those voters.</summary>
    internal bool IsCurrentVoter { get; init; }

    /// <summary>When this node last heard from a majority, in monotonic ms. Null unless it leads and needs other voters.</summary>
    internal long? MajoritySeenAtMs { get; init; }

    /// <summary>A voter or observer. The directory id is zero if kraft.version is 0; times are in ms, -1 if unknown.</summary>
    public sealed record Replica(int NodeId, Guid DirectoryId, long LogEndOffset, long LastFetchTimestamp, long LastCaughtUpTimestamp)
    {
        /// <summary>A voter's endpoints according to the log; empty with kraft.version 0.</summary>
        internal IReadOnlyList<VoterEndpoint> Endpoints { get; init; } = [];
    }
}
