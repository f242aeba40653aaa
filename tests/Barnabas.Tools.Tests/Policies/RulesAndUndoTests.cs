using Barnabas.Tools.Tests.Restoring;
using static Barnabas.Tools.Tests.Restoring.UndoBench;

namespace Barnabas.Tools.Tests.Policies;

[Slow]
public sealed class RulesAndUndoTests
{
    [Fact]
    public async Task The_rules_come_back_with_a_lost_cluster()
    {
        await using var site = await LostCluster.StartAsync(1);
        await site.WriteAsync(Orders, "a0");
        await site.Kafka.ChangeRulesAsync("set all protected=true");
        await site.NextPointAsync(2);
        await site.LoseDisksAsync();

        await site.RestoreAllAsync("new");
        await site.Kafka.StartAgainAsync();

        Assert.Equal("all: protected=true", site.Kafka.RulesText());
    }

    [Fact]
    public async Task A_deleted_topic_comes_back_under_protection_and_a_bound_of_retention_but_not_under_a_wrong_name()
    {
        await using var site = await LostCluster.StartAsync(1);
        await site.Kafka.CreateTopicAsync("orders", 1, ("retention.ms", "86400000"));
        await site.WriteAsync(Orders, "a0", "a1");
        await site.NextPointAsync();
        await site.DeleteRecordsAsync(before: 1);
        await site.DeleteOrdersAsync();
        await site.Kafka.ChangeRulesAsync("set all protected=true retention.ms=1h..7d name=prod.*");

        // The backup has two losses. The later one is the deletion of the topic.
        string[] words = (await site.UndoAsync()).Failed().Error.Split();
        string deletion = $"--yes --point {words[Array.LastIndexOf(words, "--point") + 1]}";

        Assert.Contains("name must match prod.*", (await site.UndoAsync(deletion)).Failed().Error);
        await site.Kafka.ChangeRulesAsync("set all name=default");
        (await site.UndoAsync(deletion)).Succeeded();

        Assert.Equal([(1, "a1")], await site.ReadAsync(Orders));
    }

    [Fact]
    public async Task A_protected_topic_gets_back_the_retention_that_it_had_before_it_was_compacted()
    {
        await using var site = await LostCluster.StartAsync(1);
        await site.Kafka.CreateTopicAsync("orders", 1, ("retention.ms", "86400000"));
        await site.WriteAsync(Orders, "a0", "a1");
        await site.NextPointAsync();
        await site.DeleteRecordsAsync(before: 1);
        await site.SetAsync("cleanup.policy", "compact");
        await site.Kafka.ChangeRulesAsync("set keep protected=true");

        (await site.UndoAsync()).Succeeded();

        Assert.Equal([(0, "a0"), (1, "a1")], await site.ReadAsync(Orders));
        await site.UntilSetAsync("retention.ms", "86400000");
        await site.UntilSetAsync("cleanup.policy", null);
    }

    [Fact]
    public async Task A_protected_topic_gets_its_records_back_and_may_stay_as_it_was()
    {
        await using var site = await LostCluster.StartAsync(1);
        await site.WriteAsync(Orders, "a0", "a1");
        await site.NextPointAsync();
        await site.DeleteRecordsAsync(before: 1);
        await site.Kafka.ChangeRulesAsync("set keep protected=true");
        await site.Kafka.ChangeRulesAsync("set all replicas=3.. name=prod.*");

        await site.WriteAsync(Orders, "a2");
        (await site.UndoAsync()).Succeeded();

        Assert.Equal([(0, "a0"), (1, "a1"), (2, "a2")], await site.ReadAsync(Orders));
    }
}
