using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.Tests.Groups.Migration;
using Barnabas.Coordination.Tests.Support;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Tests.Groups.Consumers;

/// <summary>A group that has changed its protocol three times, and whose partitions have moved back and forth, is loaded from a compacted log.</summary>
public sealed class CompactedLogTests
{
    private readonly MigrationBench _groups = new();
    private readonly IReadOnlyList<CoordinatorRecord> _log;
    private readonly HashSet<int> _kept;

    public CompactedLogTests()
    {
        ConsumerBench consumers = _groups.Consumers;
        JoinGroupResponse classic = _groups.GatherClassic([("foo", [0, 1, 2, 3, 4, 5])], "foo");
        consumers.Join("a", "foo");
        consumers.Leave("a");
        consumers.JoinStatic("b", "one", "foo");
        _groups.Leave((classic.MemberId, null));
        consumers.Settle();
        consumers.JoinByRegex("c", "f.*");
        consumers.Settle();
        consumers.Join("d", "foo", "bar");
        consumers.Settle();
        consumers.Leave("c");
        consumers.Leave("b", "one", forNow: true);
        consumers.JoinStatic("e", "one", "foo");
        consumers.Settle();

        _log = _groups.Bench.Log;
        _kept = [.. _log.Index().GroupBy(entry => (entry.Item.Type, RecordAssert.Describe(entry.Item.Key))).Select(key => key.Last().Index)];
    }

    [Fact]
    public void Compaction_may_overtake_the_load_at_any_record()
    {
        for (int read = 0; read < _log.Count; read++)
        {
            AssertLoads(offset => offset < read || _kept.Contains(offset));
        }
    }

    [Fact]
    public void Tombstones_may_be_gone_too() => AssertLoads(offset => _kept.Contains(offset) && !_log[offset].IsTombstone);

    private void AssertLoads(Func<int, bool> isRead)
    {
        GroupShard shard = GroupBench.NewShard(_groups.Bench.Configuration, new Random(1));
        foreach (int offset in Enumerable.Range(0, _log.Count).Where(isRead))
        {
            shard.Replay(_log[offset], offset, -1, -1);
        }

        Assert.Equal(GroupText.Of(_groups.Bench.Shard.Groups), GroupText.Of(shard.Groups));
    }
}
