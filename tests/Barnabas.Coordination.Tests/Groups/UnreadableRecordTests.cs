using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.Tests.Groups.Shares;
using Barnabas.Coordination.Tests.Groups.Streams;
using Barnabas.Coordination.Tests.Runtime;
using Barnabas.Coordination.Tests.Support;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.GroupRecords;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;

namespace Barnabas.Coordination.Tests.Groups;

/// <summary>Records of share and Streams groups whose values cannot be decoded. Earlier releases did not read those values.</summary>
public sealed class UnreadableRecordTests
{
    private const int SetsOfTypes = 1 << 6;

    [Theory]
    [InlineData("0000" + "00000005" + "00")] // Kafka 4.0's ShareGroupMetadataValue: an epoch without a hash.
    [InlineData("0063" + "00000005" + "0000000000000000" + "00")]
    [InlineData("0000")]
    public void They_are_skipped_and_counted_but_those_of_other_groups_fail_the_load(string value)
    {
        CoordinatorRecord share = new(ShareGroupMetadataKey.RecordType, new ShareGroupMetadataKey { GroupId = "queue" }, null, 0);
        CoordinatorRecord streams = new(StreamsGroupMetadataKey.RecordType, new StreamsGroupMetadataKey { GroupId = "app" }, null, 0);
        CoordinatorRecord classic =
            new(GroupMetadataKey.RecordType, new GroupMetadataKey { Group = "readers" }, new GroupMetadataValue { ProtocolType = "consumer" }, 3);
        GroupShard shard = new ShareBench().NewShard();

        ShardLoader loader = Load(shard, (share, value), (streams, value), (classic, null));

        Assert.Equal("readers", Assert.Single(shard.Groups.All).Id);
        Assert.Equal((2L, 0L, ShareGroupMetadataKey.RecordType), loader.Unreadable);
        Assert.Empty(loader.UnknownTypes);
        Assert.Throws<CoordinatorLoadException>(() => Load(shard, (classic, value)));
    }

    [Fact]
    public void A_share_group_works_whichever_types_were_skipped()
    {
        ShareBench old = new();
        old.Visit("foo");
        old.Join("a", "foo");
        old.Join("b", "foo");
        int epoch = old.Beat("a").MemberEpoch;
        for (int skipped = 0; skipped < SetsOfTypes; skipped++)
        {
            ShareBench bench = new();
            Restart(bench.Shard, old.Shard.Log, skipped);
            bench.Shard.Shard.Shares.Describe(ShareBench.Id, bench.Shard.Topics);
            var continued = bench.Send(new() { GroupId = ShareBench.Id, MemberId = "a", MemberEpoch = epoch });
            Assert.True(continued.ErrorCode is ErrorCode.None or ErrorCode.FencedMemberEpoch or ErrorCode.UnknownMemberId or ErrorCode.GroupIdNotFound);

            bench.Join("new", "foo");
            bench.Shard.Advance(2000);
            Assert.True(bench.PartitionsOf(bench.Beat("new", ["foo"])) is { Length: > 0 }, $"No partitions without the types {skipped:B6}.");

            bench.Shard.Advance(100_000);
            Assert.Equal(ErrorCode.None, bench.Delete());
        }
    }

    [Fact]
    public void A_Streams_group_works_whichever_types_were_skipped()
    {
        StreamsBench old = new();
        old.Settings = old.Settings with { InitialRebalanceDelayMs = 0, AssignmentIntervalMs = 0 };
        old.Join("a");
        old.Settle();

        // The first member is now giving up tasks.
        old.Join("b");
        old.Threads[0].Beat();
        for (int skipped = 0; skipped < SetsOfTypes; skipped++)
        {
            StreamsBench bench = new() { Settings = old.Settings };
            Restart(bench.Bench, old.Bench.Log, skipped);
            bench.Bench.Shard.Streams.Describe(StreamsBench.Id, bench.Bench.Topics);

            SimulatedThread thread = bench.Join("a");
            for (int second = 0; second < 60; second += 5)
            {
                bench.Bench.Advance(5000);
                thread.Follow();
                Assert.Equal(ErrorCode.None, thread.Beat().ErrorCode);
            }

            bench.Settle();
            Assert.Equal(4, bench.Group.TargetOf("a").All.Count());
        }
    }

    /// <summary>Loads a log without the types whose bits are set.</summary>
    private static void Restart(ShardBench<GroupShard> bench, IReadOnlyList<CoordinatorRecord> log, int skipped)
    {
        List<short> types = [.. log.Select(static record => record.Type).Distinct()];
        Assert.Equal(SetsOfTypes, 1 << types.Count);
        foreach (CoordinatorRecord record in log.Where(record => record.IsTombstone || (skipped & (1 << types.IndexOf(record.Type))) == 0))
        {
            bench.ReplayFromLog(record);
        }

        bench.Restart();
    }

    private static ShardLoader Load(GroupShard shard, params (CoordinatorRecord Record, string? HexValue)[] records)
    {
        using var batch = new RecordBatchBuilder();
        foreach (var (record, hexValue) in records)
        {
            using MessageWriter key = new(), value = new();
            GroupRecordTypes.Codec.EncodeKey(record, key);
            CoordinatorRecordCodec.EncodeValue(record, value);
            batch.Append(0, key.WrittenSpan.ToArray(), hexValue is null ? value.WrittenSpan.ToArray() : Convert.FromHexString(hexValue));
        }

        ScriptedLog log = new();
        log.Put(batch.ToArray());
        ShardLoader loader = new(shard, log, GroupRecordTypes.Codec, bufferSize: 1024);
        loader.Load(CancellationToken.None);
        return loader;
    }
}
