using Barnabas.Protocol.Errors;
using Barnabas.Raft;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Voters;
using Barnabas.Raft.Wire;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Ensemble;

/// <summary>The messages between the servers of an ensemble, in Jute. A response is decoded according to the type of its request. Stateless.</summary>
internal static class PeerCodec
{
    public const int MaxFrame = 16 << 20;

    /// <summary>"BZK" and a version.</summary>
    private const int Magic = 0x425a4b00;

    private enum Kind
    {
        Vote,
        BeginEpoch,
        EndEpoch,
        Fetch,
        FetchSnapshot,
        Proposal,
    }

    public static JuteWriter Write(long ensemble, int receiver, QuorumRequest request)
    {
        JuteWriter to = new JuteWriter().Int(Magic).Long(ensemble).Int(receiver).Int(request.Epoch);
        return request switch
        {
            VoteRequest vote => to.Int((int)Kind.Vote).Int(vote.Candidate.Id).Int(vote.Voter.Id).Position(vote.LogEnd).Bool(vote.IsPreVote),
            BeginEpochRequest begin => to.Int((int)Kind.BeginEpoch).Int(begin.LeaderId).Int(begin.Voter.Id),
            EndEpochRequest end => to.Int((int)Kind.EndEpoch).Int(end.LeaderId).List(end.Successors, static (writer, key) => writer.Int(key.Id)),
            FetchRequest fetch => to.Int((int)Kind.Fetch).Int(fetch.Replica.Id).Position(fetch.LogEnd).Long(fetch.HighWatermark).Int(fetch.MaxWait),
            FetchSnapshotRequest fetch => to.Int((int)Kind.FetchSnapshot).Int(fetch.Replica.Id).Position(fetch.Snapshot).Long(fetch.Position),
            Proposal proposal => to.Int((int)Kind.Proposal)
                .List(proposal.Records, static (writer, record) => writer.Bytes(record)).List(proposal.Sessions, static (writer, id) => writer.Long(id)),
            _ => throw new ArgumentException($"An ensemble with fixed voters sends no {request.GetType().Name}.", nameof(request)),
        };
    }

    public static QuorumRequest ReadRequest(long ensemble, int self, JuteReader from)
    {
        if (from.Remaining < sizeof(int) || from.Int() != Magic)
        {
            throw new InvalidDataException("It is not a Barnabas server. Clients use clientPort, and an ensemble cannot mix Barnabas with Apache ZooKeeper.");
        }

        CheckEnsemble(ensemble, from);
        (int receiver, int epoch) = (from.Int(), from.Int());
        return (Kind)from.Int() switch
        {
            _ when receiver != self => throw new InvalidDataException($"It looks for server {receiver}, and this is server {self}: check myid and the server lines."),
            Kind.Vote => new VoteRequest(epoch, Key(from), Key(from), Position(from), from.Bool()),
            Kind.BeginEpoch => new BeginEpochRequest(epoch, from.Int(), Key(from)),
            Kind.EndEpoch => new EndEpochRequest(epoch, from.Int(), from.List(Key)),
            Kind.Fetch => new FetchRequest(epoch, Key(from), Position(from), from.Long(), from.Int()),
            Kind.FetchSnapshot => new FetchSnapshotRequest(epoch, Key(from), Position(from), from.Long()),
            Kind.Proposal => new Proposal(epoch, from.List(static reader => reader.Bytes() ?? []), from.List(static reader => reader.Long())),
            var kind => throw new InvalidDataException($"It sent a request of the unknown kind {kind}."),
        };
    }

    public static JuteWriter Write(long ensemble, QuorumResponse response)
    {
        JuteWriter to = new JuteWriter().Long(ensemble).Int((int)response.Error).Int(response.Leader.LeaderId).Int(response.Leader.Epoch);
        return response switch
        {
            VoteResponse vote => to.Bool(vote.IsGranted),
            FetchResponse fetched => fetched.Batches.Aggregate(
                to.Long(fetched.HighWatermark).Optional(fetched.DivergingEnd).Optional(fetched.Snapshot), static (writer, batch) => writer.Raw(batch.Bytes.Span)),
            FetchSnapshotResponse part => to.Long(part.Size).Long(part.Position).Raw(part.Bytes.Span),
            _ => to,
        };
    }

    public static QuorumResponse ReadResponse(long ensemble, QuorumRequest request, JuteReader from)
    {
        bool isSame = CheckEnsemble(ensemble, from);
        QuorumResponse response = ReadResponse(request, from);
        // Servers that have lost their disks can elect one of themselves, which must not truncate the last good log.
        return ensemble != 0 && !isSame && response is FetchResponse { DivergingEnd: not null } ? throw OtherEnsemble() : response;
    }

    /// <summary>Returns whether the ids are equal. They may differ only if one is 0, which means that its server has no state yet.</summary>
    private static bool CheckEnsemble(long own, JuteReader from)
    {
        long theirs = from.Long();
        return own != 0 && theirs != 0 && own != theirs ? throw OtherEnsemble() : own == theirs;
    }

    private static InvalidDataException OtherEnsemble() =>
        new("It has the data of another ensemble. If servers have lost their disks, stop all, and give them a copy of the 'barnabas' directory of one that has not.");

    private static QuorumResponse ReadResponse(QuorumRequest request, JuteReader from)
    {
        (var error, var leader) = ((ErrorCode)from.Int(), new LeaderAndEpoch(from.Int(), from.Int()));
        return request switch
        {
            VoteRequest => new VoteResponse(error, leader, from.Bool()),
            FetchRequest fetch => new FetchResponse(error, leader, from.Long())
            {
                DivergingEnd = from.Bool() ? Position(from) : null,
                Snapshot = from.Bool() ? Position(from) : null,
            }.WithBatches(from.Take(from.Remaining), fetch),
            FetchSnapshotRequest => new FetchSnapshotResponse(error, leader, from.Long(), from.Long(), from.Take(from.Remaining)),
            _ => new QuorumResponse(error, leader),
        };
    }

    private static ReplicaKey Key(JuteReader from) => new(from.Int(), Guid.Empty);

    private static OffsetAndEpoch Position(JuteReader from) => new(from.Long(), from.Int());

    private static JuteWriter Position(this JuteWriter to, OffsetAndEpoch position) => to.Long(position.Offset).Int(position.Epoch);

    private static JuteWriter Optional(this JuteWriter to, OffsetAndEpoch? position) => position is { } known ? to.Bool(true).Position(known) : to.Bool(false);
}
