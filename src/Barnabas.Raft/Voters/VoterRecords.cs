using Barnabas.Protocol.RaftRecords;
using Barnabas.Protocol.Records;
using Barnabas.Raft.Consensus;

namespace Barnabas.Raft.Voters;

/// <summary>Translates voter sets to and from the control records of the metadata log. Stateless.</summary>
internal static class VoterRecords
{
    /// <summary>Returns the voter change in a batch of the log, or null.</summary>
    public static VoterChange? In(ReadOnlyMemory<byte> bytes)
    {
        if (!new RecordBatchHeader(bytes.Span).Attributes.IsControl)
        {
            return null;
        }

        short? version = null;
        VoterSet? voters = null;
        using BatchRecords batch = BatchRecords.Open(bytes, bytes.Length);
        foreach (Record record in batch)
        {
            switch (ControlRecords.TypeOf(record))
            {
                case ControlRecordType.KRaftVersion:
                    version = KRaftVersionRecord.Decode(record.ValueSpan.ToArray(), 0).KRaftVersion;
                    break;
                case ControlRecordType.KRaftVoters:
                    voters = Read(VotersRecord.Decode(record.ValueSpan.ToArray(), 0));
                    break;
            }
        }

        return version is null && voters is null ? null : new VoterChange(version, voters);
    }

    public static VotersRecord Write(VoterSet set) => new()
    {
        Voters =
        [
            .. set.Voters.Select(static voter => new VotersRecord.Voter
            {
                VoterId = voter.Id,
                VoterDirectoryId = voter.Key.DirectoryId,
                Endpoints =
                [
                    .. voter.Endpoints.Select(static endpoint => new VotersRecord.Endpoint
                    {
                        Name = endpoint.Listener,
                        Host = endpoint.Address.Host,
                        Port = (ushort)endpoint.Address.Port,
                    }),
                ],
                KRaftVersionFeature = new() { MinSupportedVersion = voter.MinKRaftVersion, MaxSupportedVersion = voter.MaxKRaftVersion },
            }),
        ],
    };

    public static VoterSet Read(VotersRecord record) => new(record.Voters.Select(static voter => new Voter(new ReplicaKey(voter.VoterId, voter.VoterDirectoryId))
    {
        Endpoints = [.. voter.Endpoints.Select(static endpoint => new VoterEndpoint(endpoint.Name, new NodeAddress(endpoint.Host, endpoint.Port)))],
        MinKRaftVersion = voter.KRaftVersionFeature.MinSupportedVersion,
        MaxKRaftVersion = voter.KRaftVersionFeature.MaxSupportedVersion,
    }));
}
