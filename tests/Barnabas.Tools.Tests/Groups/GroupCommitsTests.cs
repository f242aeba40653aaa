using Barnabas.Client;
using Barnabas.Client.Administration.Groups;
using Barnabas.Tools.Groups.Verbs;

namespace Barnabas.Tools.Tests.Groups;

public sealed class GroupCommitsTests
{
    [Fact]
    public void A_changelog_of_Quix_Streams_is_no_part_of_the_lag()
    {
        TopicPartition orders = new("orders", 0), changelog = new("changelog__shop--orders--default", 0);
        var group = new GroupCommits("shop", GroupState.Stable, []) { Assigned = [orders, changelog], HasHadMembers = true };

        Assert.Equal([orders], group.Partitions(static id => id.Partition == 0));
    }
}
