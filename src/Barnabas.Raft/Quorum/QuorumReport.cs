using System.Collections;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Voters;

namespace Barnabas.Raft.Quorum;

/// <summary>Describes the nodes of the quorum as their leader sees them. Stateless.</summary>
internal static class QuorumReport
{
    /// <summary>
    /// Updates a description. Only the leader knows the other nodes' progress. <paramref name="now"/> is the state machine's time, and
    /// <paramref name="wallClock"/> is the same instant in Unix milliseconds.
    /// </summary>
    public static QuorumDescription Update(QuorumDescription before, QuorumMachine machine, ReplicaKey self, long now, long wallClock)
    {
        VoterState state = machine.Voters.Current;
        if (before.CommittedVoters != machine.CommittedVoters || before.IsCurrentVoter != machine.IsCurrentVoter)
        {
            before = before with { CommittedVoters = machine.CommittedVoters, IsCurrentVoter = machine.IsCurrentVoter };
        }

        if (machine.Leadership is not { } leadership)
        {
            return before with { KRaftVersion = state.KRaftVersion, Voters = [], Observers = [], MajoritySeenAtMs = null };
        }

        var own = new QuorumDescription.Replica(self.Id, DirectoryOf(self), machine.Log.EndOffset, wallClock, wallClock);
        QuorumDescription.Replica[] voters = [.. leadership.Progress.Followers.Select(Describe)];
        IEnumerable<QuorumDescription.Replica> observers = leadership.Progress.Observers.Select(Describe);
        bool isVoter = state.Voters.Contains(self);
        return before with
        {
            KRaftVersion = state.KRaftVersion,
            MajoritySeenAtMs = leadership.Progress.MajoritySeenAt,
            Voters = InOrder(isVoter ? voters.Append(own) : voters),
            Observers = new LazyReplicas(() => InOrder(isVoter ? observers : observers.Append(own))),
        };

        QuorumDescription.Replica Describe(KeyValuePair<ReplicaKey, VoterProgress.Replica> node)
        {
            long since = wallClock - now;
            VoterProgress.Replica replica = node.Value;
            return new(node.Key.Id, DirectoryOf(node.Key), replica.EndOffset, since + replica.SeenAt, replica.CaughtUpAt < 0 ? -1 : since + replica.CaughtUpAt);
        }

        // Directory ids identify nodes only if the voter set is dynamic.
        Guid DirectoryOf(ReplicaKey key) => state.IsDynamic ? key.DirectoryId : Guid.Empty;

        QuorumDescription.Replica[] InOrder(IEnumerable<QuorumDescription.Replica> replicas) =>
            [.. replicas.OrderBy(static replica => replica.NodeId).Select(replica => replica with { Endpoints = state.Voters.Find(replica.NodeId)?.Endpoints ?? [] })];
    }

    /// <summary>Every fetch of every broker changes the description, but few readers want the observers.</summary>
    private sealed class LazyReplicas(Func<QuorumDescription.Replica[]> describe) : IReadOnlyList<QuorumDescription.Replica>
    {
        public int Count => Replicas.Count;

        private IReadOnlyList<QuorumDescription.Replica> Replicas => field ??= describe();

        public QuorumDescription.Replica this[int index] => Replicas[index];

        public IEnumerator<QuorumDescription.Replica> GetEnumerator() => Replicas.GetEnumerator();

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }
}
