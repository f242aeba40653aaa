using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.Tests.Support;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.GroupRecords;

namespace Barnabas.Coordination.Tests.Groups.Shares;

public sealed class ShareReplayTests
{
    private readonly ShareBench _bench = new();

    [Fact]
    public void A_group_that_was_deleted_and_created_again_loads_wherever_compaction_overtakes_the_load()
    {
        _bench.Visit("foo", "bar");
        _bench.Delete();
        _bench.Alter("bar", (0, 3));
        _bench.Join("a", "foo");
        _bench.Join("b", "foo", "bar");
        _bench.Join("visitor", "bar");
        _bench.Leave("b");
        _bench.Beat("a", ["bar", "foo"]);
        IReadOnlyList<CoordinatorRecord> log = _bench.Shard.Log;
        HashSet<int> kept =
            [.. log.Index().GroupBy(static entry => (entry.Item.Type, RecordAssert.Describe(entry.Item.Key))).Select(static key => key.Last().Index)];

        for (int read = 0; read <= log.Count; read++)
        {
            AssertLoads(offset => offset < read || kept.Contains(offset));
        }

        AssertLoads(offset => kept.Contains(offset) && !log[offset].IsTombstone);

        void AssertLoads(Func<int, bool> isRead)
        {
            GroupShard shard = _bench.NewShard();
            foreach (int offset in Enumerable.Range(0, log.Count).Where(isRead))
            {
                shard.Replay(log[offset], offset, -1, -1);
            }

            Assert.Equal(ShareBench.TextOf(_bench.Shard.Shard), ShareBench.TextOf(shard));
        }
    }

    [Fact]
    public void Records_that_an_earlier_release_left_under_a_classic_group_end_with_that_group()
    {
        _bench.Visit("bar");
        _bench.Shard.ReplayFromLog(
            new(GroupMetadataKey.RecordType, new GroupMetadataKey { Group = ShareBench.Id }, new GroupMetadataValue { ProtocolType = "consumer" }, 3));
        _bench.Shard.Restart();
        _bench.Written();

        Assert.Equal((ErrorCode.None, "-2 -12 -15 -11"), (_bench.Delete(), _bench.Written()));
        Assert.Empty(_bench.Shard.Replayed().Groups.All);
    }
}
