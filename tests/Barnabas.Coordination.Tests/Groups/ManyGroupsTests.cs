using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Groups.Classic;
using Barnabas.Coordination.Groups.Consumers;
using Barnabas.Coordination.Groups.Offsets;
using Barnabas.Coordination.Groups.Shares;

namespace Barnabas.Coordination.Tests.Groups;

/// <summary>A change of a topic does not visit the groups that it cannot concern.</summary>
public sealed class ManyGroupsTests
{
    [Fact]
    public void Only_groups_that_the_coordinator_assigns_are_managed_also_after_a_conversion()
    {
        var groups = new GroupTable();
        Group[] changes =
        [
            new ClassicGroup("classic"), new ShareGroup("queue"), new ShareGroup("removed"),
            new ClassicGroup("upgraded"), new ConsumerGroup("upgraded"),
            new ConsumerGroup("downgraded"), new ClassicGroup("downgraded"),
        ];

        Array.ForEach(changes, groups.Put);
        groups.Remove("removed");

        Assert.Equal(["queue", "upgraded"], groups.Managed.Select(static group => group.Id).Order(StringComparer.Ordinal));
        Assert.Equal(4, groups.All.Count);
    }

    [Fact]
    public void A_topic_is_known_until_the_last_offset_of_its_last_group_is_removed()
    {
        var offsets = new OffsetTable();
        OffsetKey[] keys = [new("a", "orders", 0), new("a", "orders", 1), new("b", "orders", 0)];
        var offset = new CommittedOffset { Offset = 0, Metadata = "", CommitTimestampMs = 0, RecordOffset = 0 };
        Array.ForEach([.. keys, .. keys], key => offsets.Put(key, offset));
        offsets.Remove(new OffsetKey("c", "orders", 0));

        List<bool> known = [];
        foreach (OffsetKey key in keys)
        {
            offsets.Remove(key);
            known.Add(offsets.HasTopic("orders"));
        }

        Assert.Equal([true, true, false], known);
    }
}
