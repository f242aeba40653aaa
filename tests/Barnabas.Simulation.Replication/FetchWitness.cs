using System.Runtime.CompilerServices;
using Barnabas.Broker.Fetching;
using Barnabas.Broker.Partitions;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Simulation.Replication;

/// <summary>
/// Judges the fetches of one incarnation of a broker as if each request named every partition of its session. The broker skips the quiet ones, and that must not
/// show in when it answers, or in whom it keeps in the ISR.
/// </summary>
internal sealed class FetchWitness(SimulatedBroker broker, SimulatedCluster cluster, FetchSessionCache sessions)
{
    private readonly List<Poll> _waiting = [];
    private readonly Dictionary<(int Follower, int Partition), long> _askedAt = [];
    private readonly Dictionary<(int Follower, int Partition, int LeaderEpoch), long> _caughtUpAt = [];
    private readonly Dictionary<(int Follower, int Partition), long> _outsideIsrAt = [];
    private readonly Dictionary<(int Partition, int LeaderEpoch), long> _ledSince = [];
    private readonly Dictionary<(int Follower, int Partition, int LeaderEpoch), (long End, long Since)> _stuck = [];

    private long Now => cluster.Events.Now;

    /// <summary>Call it before the broker sees the request. The result is for <see cref="OnResponse"/>.</summary>
    public Poll OnRequest(FetchRequest request)
    {
        var session = request.SessionEpoch > 0 ? sessions.Find(request.SessionId) : null;
        var offsets = new SortedDictionary<int, long>();
        var isAhead = new Dictionary<int, bool>();
        bool isAccepted = request.SessionEpoch <= 0 || session?.Epoch == request.SessionEpoch;
        if (isAccepted)
        {
            // Closing or continuing a session ends its earlier request's claim to an answer.
            _waiting.RemoveAll(poll => request.SessionId != 0 && poll.SessionId == request.SessionId);
            foreach (var known in session?.Partitions ?? [])
            {
                offsets[known.Key.Partition] = known.FetchOffset;
                isAhead[known.Key.Partition] = known.Stored is not null;
            }

            foreach (var asked in request.Topics.SelectMany(static topic => topic.Partitions))
            {
                offsets[asked.Partition] = asked.FetchOffset;
                isAhead[asked.Partition] = StoredEnd.In(asked.UnknownTaggedFields) is not null;
            }

            request.ForgottenTopicsData.ForEach(topic => topic.Partitions.ForEach(index => offsets.Remove(index)));
        }

        var poll = new Poll(request.ReplicaState.ReplicaId, session?.Id ?? 0, request.IsolationLevel == 1, offsets, Now)
        {
            MinBytes = Math.Min(request.MinBytes, request.MaxBytes),
        };
        foreach (var (index, offset) in offsets)
        {
            _askedAt[(poll.ReplicaId, index)] = Now;
            if (broker.Partitions.GetValueOrDefault(index) is { Role.IsLeader: true } partition && offset == partition.Log.LogEndOffset
                && !isAhead[index])
            {
                poll.AtEnd.Add((index, partition.LeaderEpoch));
            }
        }

        _waiting.Add(poll);
        return poll;
    }

    public void OnResponse(Poll poll, FetchResponse response)
    {
        bool wasWaiting = _waiting.Remove(poll);
        var listed = response.Responses.SelectMany(static topic => topic.Partitions).ToDictionary(static data => data.PartitionIndex);
        foreach (var (index, epoch) in poll.AtEnd)
        {
            if (response.ErrorCode == ErrorCode.None && listed.GetValueOrDefault(index) is null or { ErrorCode: ErrorCode.None, DivergingEpoch.EndOffset: < 0 })
            {
                var key = (poll.ReplicaId, index, epoch);
                _caughtUpAt[key] = Math.Max(_caughtUpAt.GetValueOrDefault(key), poll.At);
            }
        }

        foreach (var (index, offset) in poll.Offsets)
        {
            _askedAt[(poll.ReplicaId, index)] = Now;
            if (wasWaiting && response.ErrorCode == ErrorCode.None && !listed.ContainsKey(index) && IsRefused(poll, index, offset))
            {
                throw new InvariantException($"broker {broker.Id} does not tell a fetch session that partition {index} cannot be read at {offset}");
            }
        }
    }

    /// <summary>No long poll waits while there are enough records for it.</summary>
    public void CheckPolls()
    {
        foreach (var (follower, index) in _askedAt.Keys)
        {
            if (broker.Partitions.GetValueOrDefault(index) is not { } partition || StateOf(partition)?.Isr.Contains(follower) != true)
            {
                _outsideIsrAt[(follower, index)] = Now;
            }
        }

        foreach (var poll in _waiting.Where(poll => poll.SessionId == 0 || sessions.Find(poll.SessionId) is not null))
        {
            foreach (var (index, offset) in poll.Offsets)
            {
                if (broker.Partitions.GetValueOrDefault(index) is { } partition && HasRecords(poll, partition, offset))
                {
                    throw new InvariantException($"a fetch of {poll.ReplicaId} waits at broker {broker.Id}, although partition {index} has records from {offset} on");
                }
            }
        }
    }

    /// <summary>A member of the ISR that had everything a moment ago is not removed, unless it is sick and enough others remain.</summary>
    public void OnProposal(Partition partition, IsrChange change)
    {
        foreach (var leaving in StateOf(partition)?.Leaving ?? [])
        {
            if (broker.Sickness.Links.Find(leaving.BrokerId) is not null && change.Isr.Length >= cluster.Settings.MinAfterBypass)
            {
                continue;
            }

            if (_caughtUpAt.TryGetValue((leaving.BrokerId, partition.Id.Partition, change.LeaderEpoch), out long at) && Now - at <= cluster.Settings.MaxLag
                && at > _outsideIsrAt.GetValueOrDefault((leaving.BrokerId, partition.Id.Partition)))
            {
                throw new InvariantException($"broker {broker.Id} removes {leaving.BrokerId} from the ISR of {partition.Id}, which had everything {Now - at} ms ago");
            }
        }
    }

    /// <summary>Call it after the broker's own check. A follower that lacks records and has been silent for too long must be on its way out of the ISR.</summary>
    public void CheckSilentFollowers()
    {
        foreach (var (index, partition) in broker.Partitions)
        {
            if (StateOf(partition) is not { } leader || PendingOf(leader) is not null || !broker.Image.Cluster.IsActive(broker.Id))
            {
                continue;
            }

            _ledSince.TryAdd((index, partition.LeaderEpoch), Now);
            var complete = leader.Having(leader.End).Select(static follower => follower.BrokerId);
            foreach (int follower in leader.Isr.Where(member => member != broker.Id).Except(complete))
            {
                long silent = Now - Math.Max(_askedAt.GetValueOrDefault((follower, index)), _ledSince[(index, partition.LeaderEpoch)]);
                if (silent > cluster.Settings.MaxLag && !_waiting.Exists(poll => poll.ReplicaId == follower))
                {
                    throw new InvariantException($"broker {follower} stays in the ISR of {partition.Id}, although it lacks records and has been silent for {silent} ms");
                }
            }
        }
    }

    /// <summary>Call it after the broker's own check. A follower that stores nothing must leave the ISR, even if it goes on fetching.</summary>
    public void CheckStuckFollowers()
    {
        var earlier = new Dictionary<(int, int, int), (long End, long Since)>(_stuck);
        _stuck.Clear();
        foreach (var (index, partition) in broker.Partitions)
        {
            if (StateOf(partition) is not { Pending: null } leader || !broker.Image.Cluster.IsActive(broker.Id))
            {
                continue;
            }

            foreach (Follower follower in leader.Isr.Select(leader.Find).OfType<Follower>().Where(member => member.End < leader.End))
            {
                var key = (follower.BrokerId, index, partition.LeaderEpoch);
                long since = earlier.TryGetValue(key, out var seen) && seen.End == follower.End ? seen.Since : Now;
                _stuck[key] = (follower.End, since);
                if (Now - since > cluster.Settings.MaxLag)
                {
                    throw new InvariantException(
                        $"broker {follower.BrokerId} stays in the ISR of {partition.Id}, although it has stored nothing for {Now - since} ms");
                }
            }
        }
    }

    private static LeaderState? StateOf(Partition partition) => LeadingOf(LeadershipOf(partition));

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_leadership")]
    internal static extern ref Leadership LeadershipOf(Partition partition);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_leading")]
    private static extern ref LeaderState? LeadingOf(Leadership leadership);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_pending")]
    private static extern ref IsrChange? PendingOf(LeaderState leader);

    private static long ReadableEnd(Poll poll, Partition partition) =>
        poll.ReplicaId >= 0 ? (partition.Role.IsLeader ? partition.Log.LogEndOffset : -1)
        : partition.IsCommittingInherited ? -1
        : poll.ReadsCommitted ? Math.Min(partition.Log.LastStableOffset, partition.HighWatermark)
        : partition.HighWatermark;

    /// <summary>Asks the ledger, because the broker's own read may be what is wrong. Compaction may have removed everything from the offset on.</summary>
    private bool HasRecords(Poll poll, Partition partition, long from) =>
        cluster.Ledgers[partition.Id.Partition].HasBytes(broker, from, ReadableEnd(poll, partition), poll.MinBytes);

    private bool IsRefused(Poll poll, int index, long offset) => broker.Partitions.GetValueOrDefault(index) is not { } partition
        || offset < partition.Log.LogStartOffset || offset > partition.Log.LogEndOffset || (poll.ReplicaId >= 0 && !partition.Role.IsLeader);

    /// <summary>A request, with the offset of each of its session's partitions.</summary>
    public sealed class Poll(int replicaId, int sessionId, bool readsCommitted, SortedDictionary<int, long> offsets, long at)
    {
        public int ReplicaId { get; } = replicaId;

        public int SessionId { get; } = sessionId;

        public bool ReadsCommitted { get; } = readsCommitted;

        public SortedDictionary<int, long> Offsets { get; } = offsets;

        public required int MinBytes { get; init; }

        public long At { get; } = at;

        /// <summary>The partitions of which the fetcher had everything when it asked.</summary>
        public List<(int Index, int LeaderEpoch)> AtEnd { get; } = [];
    }
}
