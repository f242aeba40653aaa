using Barnabas.Broker.Quorum;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Snapshots;
using Barnabas.Raft.Voters;
using Barnabas.Storage;

namespace Barnabas.Raft.Tests.Quorum;

/// <summary>Two snapshots without an origin. The follower's ends at offset 100, and each offset is also a timestamp.</summary>
public sealed class HistoryComparisonTests
{
    [Theory]
    [InlineData("broker1 topic1", "broker2 topic1", 200, true)]
    [InlineData("broker1 topic1", "broker1 topic2", 200, true)]
    [InlineData("broker1 topic1", "broker2 topic2", 200, false)]
    [InlineData("broker1 topic1", "broker2 topic2", 50, false)] // The follower is from the younger cluster.
    [InlineData("broker1 topic1", "controller1", 50, true)]
    [InlineData("broker1 topic1 controller1", "controller1", 200, false)] // That controller has registered with both.
    [InlineData("broker1 acl1", "broker2 acl1", 200, false)]
    [InlineData("broker1", "broker2 topic2", 200, true)] // The follower has nothing to lose.
    [InlineData("acl1", "broker2 acl1", 200, true)]
    public void Only_topics_and_registrations_of_brokers_prove_a_common_history(string own, string offered, long offset, bool isShared)
    {
        using var home = new TemporaryDirectory();
        Write(home.Combine("follower"), own, new OffsetAndEpoch(100, 1));
        var id = new OffsetAndEpoch(offset, 1);
        byte[] bytes = File.ReadAllBytes(Write(home.Combine("leader"), offered, id));
        using MetadataLog log = Open(home.Combine("follower"));

        bool? verdict = new HistoryComparison(log, MetadataTraits.Of).Compare(
            new FetchSnapshotRequest(1, ReplicaKey.Nobody, id, 0),
            new FetchSnapshotResponse(ErrorCode.None, new LeaderAndEpoch(1, 1), bytes.Length, 0, bytes));

        Assert.Equal(isShared, verdict);
    }

    private static MetadataLog Open(string directory) =>
        MetadataLog.Open(new() { LogDirectory = directory, Storage = new StorageContext(TimeProvider.System, new Random(1)) });

    private static string Write(string directory, string names, OffsetAndEpoch id)
    {
        using MetadataLog log = Open(directory);
        log.WriteSnapshot(id, id.Offset, VoterSetState.Static, names.Split(' ').Select(Encode));
        return Path.Combine(log.Directory, SnapshotFileName.Of(id));
    }

    /// <summary>All brokers have one incarnation id, and differ only in their epochs.</summary>
    private static ReadOnlyMemory<byte> Encode(string name)
    {
        var id = new Guid(name[^1], 0, 0, new byte[8]);
        return MetadataRecordCodec.Encode(name[..^1] switch
        {
            "topic" => new VersionedRecord(new TopicRecord { Name = "orders", TopicId = id }, 0),
            "broker" => new VersionedRecord(new RegisterBrokerRecord { BrokerEpoch = name[^1] }, 0),
            "controller" => new VersionedRecord(new RegisterControllerRecord { IncarnationId = id }, 0),
            _ => new VersionedRecord(new AccessControlEntryRecord { Id = id }, 0),
        });
    }
}
