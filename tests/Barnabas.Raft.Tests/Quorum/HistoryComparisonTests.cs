using Barnabas.Broker.Quorum;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Protocol.Records;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Snapshots;
using Barnabas.Raft.Voters;
using Barnabas.Storage;

namespace Barnabas.Raft.Tests.Quorum;

/// <summary>
/// A follower and a leader whose snapshots have no origin. Each word is a batch of one record, and a bar is a snapshot that has
/// replaced the batches before it. A dash is a record without an id, and a quote marks a batch of the second epoch.
/// </summary>
public sealed class HistoryComparisonTests
{
    [Theory]
    [InlineData("- broker1 topic1", "- broker1 topic1 -", "appends")]
    [InlineData("- broker1 topic1 topic2", "- broker1 -' -' -'", "appends")] // An election has replaced two batches.
    [InlineData("- broker1 topic1", "- broker1 -' -'", "appends")]
    [InlineData("- broker1", "- broker2 topic2", "stops")]
    [InlineData("broker1 topic1", "broker2 topic1 - |", "appends")]
    [InlineData("broker1 topic1", "broker1 topic2 - |", "appends")]
    [InlineData("broker1 topic1", "broker2 topic2 - |", "stops")]
    [InlineData("broker1 topic1 controller1", "controller1 - - - |", "stops")] // That controller has registered with both.
    [InlineData("broker1 acl1", "broker2 acl1 - |", "stops")]
    [InlineData("- broker1", "broker2 topic2 | -", "installs")]
    [InlineData("broker1 topic1 removal1", "broker2 topic2 - - |", "installs")]
    [InlineData("- acl1", "broker2 acl1 - |", "installs")]
    [InlineData("- - broker1 - |", "- | - broker1 - -", "appends")] // The proof is in the leader's log.
    [InlineData("- - broker1 - |", "- - broker1 - -", "appends")]
    [InlineData("- - broker1 - |", "- | - broker2 - -", "stops")]
    [InlineData("- broker1 topic1 - |", "- broker2 topic2 - -", "stops")]
    [InlineData("- broker1 topic1 - |", "- -", "stops")]
    public void Follower_appends_only_with_proof_of_a_common_history(string own, string offered, string outcome)
    {
        using var home = new TemporaryDirectory();
        using MetadataLog follower = Create(home.Combine("follower"), own, snapshotTime: 1);
        using MetadataLog leader = Create(home.Combine("leader"), offered, snapshotTime: 2);

        if (outcome == "stops")
        {
            Assert.Throws<ConflictingLogException>(() => RequestAfterProbe(follower, leader));
        }
        else
        {
            Assert.IsType(outcome == "installs" ? typeof(FetchSnapshotRequest) : typeof(FetchRequest), RequestAfterProbe(follower, leader));
        }
    }

    private static QuorumRequest RequestAfterProbe(MetadataLog follower, MetadataLog leader)
    {
        var epoch = new LeaderAndEpoch(1, 3);
        var self = new ReplicaKey(2, Guid.Empty);
        var voters = new VoterHistory(VoterSet.Of([1]));
        List<QuorumEffect> answers = [];
        var leadership = new Leadership(epoch, new QuorumNode(voters.Current.Voters.Voters[0]), leader.Outline(), voters, new(), 0, answers);
        var following = new Following(epoch, follower.Outline(), voters, []);
        var comparison = new HistoryComparison(follower, MetadataTraits.Of);
        for (int round = 0; following.IsProbing; round++)
        {
            Assert.InRange(round, 0, 10);
            QuorumRequest request = following.NextFetch(self, 0);
            if (request is FetchSnapshotRequest { Snapshot: var id })
            {
                byte[] bytes = File.ReadAllBytes(Path.Combine(leader.Directory, SnapshotFileName.Of(id)));
                var part = new FetchSnapshotResponse(ErrorCode.None, epoch, bytes.Length, 0, bytes);
                following.OnFetched(part with { Match = comparison.Compare(request, part) });
                continue;
            }

            leadership.OnFetch(0, round, (FetchRequest)request);
            leadership.Tick(0, new PendingRequests(new(), []));
            FetchResponse fetched = answers[^1] is AnswerWithBatches answer
                ? answer.Response with { Batches = leader.BatchAt(answer.Offset) is { } batch ? [batch] : [] }
                : (FetchResponse)((Answer)answers[^1]).Response;
            following.OnFetched(fetched with { Match = comparison.Compare(request, fetched) });
        }

        return following.NextFetch(self, 0);
    }

    private static MetadataLog Create(string directory, string text, long snapshotTime)
    {
        var log = MetadataLog.Open(new() { LogDirectory = directory, Storage = new StorageContext(TimeProvider.System, new Random(1)) });
        string[] words = text.Split(' ');
        int bar = Array.IndexOf(words, "|");
        if (bar > 0)
        {
            var id = new OffsetAndEpoch(bar, 1);
            log.WriteSnapshot(id, snapshotTime, VoterSetState.Static, words[..bar].Select(Encode));
            log.RestartAfter(log.ReadSnapshot(id));
        }

        foreach (string word in words[(bar + 1)..])
        {
            int epoch = word.EndsWith('\'') ? 2 : 1;
            using var batch = new RecordBatchBuilder(new RecordBatchOptions { BaseOffset = log.EndOffset, PartitionLeaderEpoch = epoch });
            batch.Append(word[^1], default(ReadOnlyMemory<byte>?), Encode(word));
            log.Append(batch.ToArray());
        }

        return log;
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
            "removal" => new VersionedRecord(new RemoveTopicRecord { TopicId = id }, 0),
            "acl" => new VersionedRecord(new AccessControlEntryRecord { Id = id }, 0),
            _ => new VersionedRecord(new NoOpRecord(), 0),
        });
    }
}
