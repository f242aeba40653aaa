using Barnabas.Client;
using Barnabas.Client.Administration.Groups;
using Barnabas.Tools.Watching;

namespace Barnabas.Tools.Tests.Watching;

public sealed class GroupSampleTests
{
    [Fact]
    public void A_changelog_of_Quix_Streams_is_no_part_of_the_lag()
    {
        TopicPartition orders = new("orders", 0), changelog = new("changelog__shop--orders--default", 0);
        var group = new GroupSample("shop", GroupState.Stable, 1, []) { Assigned = [orders, changelog], HasHadMembers = true };

        Assert.Equal([orders], group.Partitions(static id => id.Partition == 0));
    }
}
