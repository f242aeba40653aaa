using Barnabas.Protocol.Copying;
using Barnabas.Tools.Tests.Running;
using static Barnabas.Tools.Tests.Restoring.UndoBench;
using static Barnabas.Tools.Tests.Restoring.UndoPageTests;

namespace Barnabas.Tools.Tests.Restoring;

/// <summary>What <c>topics describe</c> says about the limits that a restore has lifted.</summary>
[Slow]
public sealed class RetentionReminderTests
{
    private const string Reminder = "A restore has lifted";

    [Fact]
    public async Task The_reminder_outlasts_a_restart_and_a_second_restore_until_its_command_is_run()
    {
        await using var site = await LostCluster.StartAsync(1);
        await DeleteAndRestoreAsync(site, ("retention.ms", "7200000"), ("retention.bytes", "1000000"));
        await site.Kafka.Node(1).RestartAsync();
        await site.WriteAsync(Orders, "b");
        await site.NextPointAsync();
        await site.DeleteRecordsAsync(before: 1);
        Assert.Contains("Copied 2 records", (await site.UndoAsync()).Succeeded().Out);
        await site.UntilSetAsync(MirrorSetting.Key, null);

        ToolResult described = await DescribeAsync(site);
        Assert.Contains($"{Reminder} retention.ms and retention.bytes of orders", described.Error);
        Assert.DoesNotContain(LiftedLimit.Value, described.Out);
        Assert.DoesNotContain(LiftedLimit.Value, (await RunAsync(site, "configs --describe --topic orders")).Succeeded().Out);
        Assert.DoesNotContain(Reminder, (await RunAsync(site, "cluster status")).Succeeded().Out);

        string command = described.Error.TrimEnd().Split("  barnabas ")[^1];
        Assert.Equal("topics set orders retention.ms=<limit> retention.bytes=<limit>", command);
        (await RunAsync(site, command)).Failed();
        (await RunAsync(site, $"{command.Replace("<limit>", "7200000")} --yes")).Succeeded();
        await site.UntilSetAsync("retention.ms", "7200000");
        Assert.DoesNotContain(Reminder, (await DescribeAsync(site)).Error);
    }

    [Theory]
    [InlineData("retention.ms=forever", "retention.ms", "-1")]
    [InlineData("retention.ms=30d", "retention.ms", "2592000000")]
    [InlineData("retention=1GiB", "retention.bytes", "1073741824")]
    [InlineData("retention=forever", "retention.ms", "-1")]
    public async Task Any_choice_of_retention_ends_the_reminder(string choice, string key, string value)
    {
        await using var site = await LostCluster.StartAsync(1);
        await DeleteAndRestoreAsync(site, ("retention.ms", "7200000"));
        Assert.Contains($"{Reminder} retention.ms of orders", (await DescribeAsync(site)).Error);

        (await RunAsync(site, $"topics set orders {choice} --yes")).Succeeded();
        await site.UntilSetAsync(key, value);
        Assert.DoesNotContain(Reminder, (await DescribeAsync(site)).Error);
    }

    [Fact]
    public async Task A_later_undo_keeps_the_choice_to_do_without_limits()
    {
        await using var site = await LostCluster.StartAsync(1);
        await DeleteAndRestoreAsync(site, ("retention.ms", "7200000"));
        await site.NextPointAsync();
        await site.SetAsync("retention.ms", "-1");
        await site.DeleteRecordsAsync(before: 1);

        Assert.Contains("Copied 1 record", (await site.UndoAsync()).Succeeded().Out);

        await site.UntilSetAsync(MirrorSetting.Key, null);
        Assert.DoesNotContain(Reminder, (await DescribeAsync(site)).Error);
    }

    [Theory]
    [InlineData("retention.ms", "-1", "retention.bytes", "-1")]
    [InlineData("retention.ms", "7200000", "cleanup.policy", "compact")]
    public async Task A_topic_whose_records_never_expired_has_no_reminder(string key, string value, string otherKey, string otherValue)
    {
        await using var site = await LostCluster.StartAsync(1);
        await DeleteAndRestoreAsync(site, (key, value), (otherKey, otherValue));

        Assert.DoesNotContain(Reminder, (await DescribeAsync(site)).Error);
    }

    private static async Task DeleteAndRestoreAsync(LostCluster site, params (string Key, string Value)[] settings)
    {
        await site.Kafka.CreateTopicAsync("orders", 1, settings);
        await site.WriteAsync(Orders, "a");
        Assert.DoesNotContain(Reminder, (await DescribeAsync(site)).Error);
        await site.DeleteOrdersAsync();
        (await RunAsync(site, "restore --config config/server.properties --topic orders")).Succeeded();
        await site.UntilSetAsync(MirrorSetting.Key, null);
    }

    private static async Task<ToolResult> DescribeAsync(LostCluster site) => (await RunAsync(site, "topics describe orders")).Succeeded();
}
