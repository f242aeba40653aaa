using Barnabas.Protocol.RaftRecords;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Voters;

namespace Barnabas.Raft.Log;

/// <summary>Encodes KRaft's control batches. Stateless.</summary>
internal static class ControlBatches
{
    /// <summary>The batch that starts an epoch: it names the leader and the voters that elected it.</summary>
    public static byte[] LeaderChange(int leaderId, IReadOnlyList<int> voterIds, IReadOnlyList<int> grantingIds, long offset, int epoch, long timestamp) =>
        LeaderChange(leaderId, voterIds, new AppendLeaderChange(offset, epoch, grantingIds, null), timestamp);

    /// <summary>The same, with a change of the voters if there is one.</summary>
    public static byte[] LeaderChange(int leaderId, IReadOnlyList<int> voterIds, AppendLeaderChange change, long timestamp)
    {
        var message = new LeaderChangeMessage { LeaderId = leaderId };
        foreach (int id in voterIds)
        {
            message.Voters.Add(new LeaderChangeMessage.Voter { VoterId = id });
        }

        foreach (int id in change.GrantingVoters)
        {
            message.GrantingVoters.Add(new LeaderChangeMessage.Voter { VoterId = id });
        }

        using RecordBatchBuilder builder = Start(change.Offset, change.Epoch);
        builder.AppendControl(timestamp, ControlRecordType.LeaderChange, Encode(message, 0));
        if (change.Voters is { } voters)
        {
            Append(builder, voters, timestamp);
        }

        return builder.ToArray();
    }

    /// <summary>The batch that changes the voters.</summary>
    public static byte[] Voters(AppendVoters change, long timestamp)
    {
        using RecordBatchBuilder builder = Start(change.Offset, change.Epoch);
        Append(builder, change.Change, timestamp);
        return builder.ToArray();
    }

    public static byte[] SnapshotHeader(SnapshotHeaderRecord header, VoterSetState voters, int epoch, long timestamp, out int count)
    {
        using RecordBatchBuilder builder = Start(0, epoch);
        builder.AppendControl(timestamp, ControlRecordType.SnapshotHeader, Encode(header, 0));
        if (voters.IsDynamic)
        {
            builder.AppendControl(timestamp, ControlRecordType.KRaftVersion, Encode(new KRaftVersionRecord { KRaftVersion = voters.KRaftVersion }, 0));
            if (voters.Voters is { } set)
            {
                builder.AppendControl(timestamp, ControlRecordType.KRaftVoters, Encode(set, 0));
            }
        }

        count = builder.Count;
        return builder.ToArray();
    }

    public static byte[] SnapshotFooter(long offset, int epoch, long timestamp)
    {
        using RecordBatchBuilder builder = Start(offset, epoch);
        builder.AppendControl(timestamp, ControlRecordType.SnapshotFooter, Encode(new SnapshotFooterRecord(), 0));
        return builder.ToArray();
    }

    /// <summary>Whether an intact batch is the first of its epoch.</summary>
    public static bool IsLeaderChange(ReadOnlyMemory<byte> bytes)
    {
        if (new RecordBatchHeader(bytes.Span).Attributes.IsControl)
        {
            using BatchRecords batch = BatchRecords.Open(bytes, MetadataLog.MaxBatchBytes);
            foreach (Record record in batch)
            {
                if (ControlRecords.TypeOf(record) == ControlRecordType.LeaderChange)
                {
                    return true;
                }
            }
        }

        return false;
    }

    private static void Append(RecordBatchBuilder builder, VoterChange change, long timestamp)
    {
        if (change.KRaftVersion is { } version)
        {
            builder.AppendControl(timestamp, ControlRecordType.KRaftVersion, Encode(new KRaftVersionRecord { KRaftVersion = version }, 0));
        }

        if (change.Voters is { } voters)
        {
            builder.AppendControl(timestamp, ControlRecordType.KRaftVoters, Encode(VoterRecords.Write(voters), 0));
        }
    }

    private static RecordBatchBuilder Start(long offset, int epoch) =>
        new(new RecordBatchOptions { BaseOffset = offset, PartitionLeaderEpoch = epoch, IsControl = true });

    private static byte[] Encode(IMessage message, short version)
    {
        using var writer = new MessageWriter();
        message.Encode(writer, version);
        return writer.WrittenSpan.ToArray();
    }
}
