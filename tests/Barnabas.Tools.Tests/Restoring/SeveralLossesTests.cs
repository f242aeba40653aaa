using System.Text.RegularExpressions;
using Barnabas.Client;
using Barnabas.Tools.Tests.Running;
using static Barnabas.Tools.Tests.Restoring.UndoBench;

namespace Barnabas.Tools.Tests.Restoring;

/// <summary><c>barnabas undo</c> after an operator has tried to repair a mistake.</summary>
[Slow]
public sealed partial class SeveralLossesTests
{
    private enum Step
    {
        Delete,
        Recreate,
        Empty,
        Compact,
        Undo,
    }

    /// <summary>Each number stands for three steps. The storm tries others each time.</summary>
    public static TheoryData<int> Seeds => Storm.IsOn ? [.. Enumerable.Range(0, 40).Select(static _ => Random.Shared.Next())] : [1, 2, 3];

    [Fact]
    public async Task The_operator_chooses_among_two_deleted_topics_and_the_other_stays_listed()
    {
        await using var site = await LostCluster.StartAsync(1);
        await site.Kafka.CreateTopicAsync("orders", 1, ("retention.ms", "7200000"));
        await site.WriteAsync(Orders, "a0", "a1");
        await site.CommitAsync(1);
        await site.DeleteOrdersAsync();
        await site.WriteAsync(Orders, "stray");
        await site.DeleteOrdersAsync();
        await site.Kafka.CreateTopicAsync("orders", 1);
        await site.WriteAsync(Orders, "c0");

        string listed = (await site.UndoAsync()).Failed().Error;

        Assert.Matches("(?s)2 losses of orders.* UTC, orders was deleted with 1 partition and up to 2 records.*up to 1 record", listed);
        Assert.Equal([(0, "c0")], await site.ReadAsync(Orders));
        Assert.Contains("precedes no loss", (await site.UndoAsync("--point 999999 --yes")).Failed().Error);
        await RunAsync(CommandsIn(listed)[0]);
        Assert.Equal([(0, "a0"), (1, "a1"), (2, "c0")], await site.ReadAsync(Orders));
        Assert.Equal(1, await site.CommittedAsync());
        await site.UntilSetAsync("retention.ms", "7200000");

        string left = (await site.UndoAsync()).Failed().Error;
        Assert.Contains("The backup has an earlier loss of orders.", left);
        string[] copy = Assert.Single(CommandsIn(left));
        await RunAsync(copy);
        Assert.Equal([(0, "stray")], await site.ReadAsync(new TopicPartition(copy[Array.IndexOf(copy, "--as") + 1], 0)));
    }

    [Fact]
    public async Task A_new_topic_that_outgrows_an_emptied_and_deleted_one_does_not_hide_the_loss()
    {
        await using var site = await LostCluster.StartAsync(1);
        await site.WriteAsync(Orders, "a0", "a1");
        await site.NextPointAsync();
        await site.DeleteRecordsAsync(2);
        await site.DeleteOrdersAsync();
        await site.WriteAsync(Orders, "b0", "b1", "b2");

        (await site.UndoAsync()).Succeeded();

        Assert.Equal([(0, "a0"), (1, "a1"), (2, "b0"), (3, "b1"), (4, "b2")], await site.ReadAsync(Orders));
        Assert.Contains("nothing to undo", (await site.UndoAsync()).Succeeded().Out);
    }

    [Fact]
    public async Task After_only_the_deletion_of_an_emptied_topic_is_undone_its_records_come_back_as_a_copy()
    {
        await using var site = await LostCluster.StartAsync(1);
        await site.WriteAsync(Orders, "a0", "a1");
        await site.NextPointAsync();
        await site.DeleteRecordsAsync(2);
        await site.DeleteOrdersAsync();
        await RunAsync((await ListAsync(site))[1]);
        await site.WriteAsync(Orders, "b0");

        string[] copy = Assert.Single(await ListAsync(site));
        await RunAsync(copy);

        Assert.Equal([(2, "b0")], await site.ReadAsync(Orders));
        Assert.Equal([(0, "a0"), (1, "a1")], await site.ReadAsync(new TopicPartition(copy[Array.IndexOf(copy, "--as") + 1], 0)));
    }

    [Fact]
    public async Task A_deleted_topic_comes_back_although_its_successor_has_no_record_at_its_offsets()
    {
        await using var site = await LostCluster.StartAsync(1, ("barnabas.remote.storage.backup.interval.ms", "600000"));
        await site.WriteAsync(Orders, "a0", "a1");
        (await UndoPageTests.RunAsync(site, "topics delete orders --yes")).Succeeded();
        await site.UntilGoneAsync(Orders.Topic);
        await site.WriteAsync(Orders, "b0", "b1", "b2");
        await site.DeleteRecordsAsync(3);

        (await site.UndoAsync()).Succeeded();

        Assert.Equal([(0, "a0"), (1, "a1")], await site.ReadAsync(Orders));
        Assert.Equal(5, await site.EndAsync(Orders));
    }

    [Fact]
    public async Task One_command_undoes_several_topics()
    {
        await using var site = await LostCluster.StartAsync(1);
        var prices = new TopicPartition("prices", 0);
        await site.WriteAsync(Orders, "a0");
        await site.WriteAsync(prices, "p0");
        await site.DeleteOrdersAsync();
        (await site.Kafka.Admin.DeleteTopicsAsync([prices.Topic])).EnsureSuccess();
        await site.UntilGoneAsync(prices.Topic);

        (await site.UndoAsync(topic: "orders prices")).Succeeded();
        Assert.Contains("nothing to undo: prices", (await site.UndoAsync(topic: "--topic orders --topic prices")).Succeeded().Out);

        Assert.Equal([(0, "a0")], await site.ReadAsync(Orders));
        Assert.Equal([(0, "p0")], await site.ReadAsync(prices));
    }

    [Theory]
    [MemberData(nameof(Seeds), DisableDiscoveryEnumeration = true)]
    public async Task After_random_mistakes_and_repairs_each_saved_record_is_back_or_in_a_listed_loss(int seed)
    {
        var random = new Random(seed);
        await using var site = await LostCluster.StartAsync(1);
        await using var producer = new SteadyProducer(site, Orders.Topic);
        Step[] steps = [random.GetItems([Step.Delete, Step.Recreate, Step.Empty], 1)[0], .. random.GetItems(Enum.GetValues<Step>(), 2)];
        foreach (Step step in steps)
        {
            await producer.WorkAsync();
            if (step != Step.Undo)
            {
                // So that the backup has every acknowledged record.
                await producer.WhileIdleAsync(() => MakeAsync(site, step));
            }
            else if (await ListAsync(site) is [_, ..] commands)
            {
                await RunAsync(commands[random.Next(commands.Length)]);
            }
        }

        await producer.WorkAsync();
        await producer.StopAsync();
        HashSet<string> followed = [];
        while ((await ListAsync(site)).FirstOrDefault(command => followed.Add(string.Join(' ', command))) is { } next)
        {
            await RunAsync(next);
        }

        List<string> keys = [];
        foreach (var topic in (await site.Kafka.Admin.ListTopicsAsync()).Where(static one => one.Name.StartsWith(Orders.Topic, StringComparison.Ordinal)))
        {
            List<string> own = await site.ReadAsync(new TopicPartition(topic.Name, 0), static record => record.Key);
            Assert.Distinct(own);
            keys.AddRange(own);
        }

        string[] missing = [.. producer.Acknowledged.Select(static one => one.Key).Except(keys)];
        Assert.True(missing is [], $"After {string.Join(", ", steps)}, no listed loss has {string.Join(", ", missing)}.");
    }

    private static async Task MakeAsync(LostCluster site, Step mistake)
    {
        if (mistake is Step.Delete or Step.Recreate)
        {
            await site.DeleteOrdersAsync();
            await (mistake == Step.Recreate ? site.Kafka.CreateTopicAsync(Orders.Topic, 1) : Task.CompletedTask);
            return;
        }

        await site.NextPointAsync();
        await (mistake == Step.Compact ? site.SetAsync("cleanup.policy", "compact,delete") : site.DeleteRecordsAsync(await site.EndAsync(Orders)));
    }

    /// <summary>The command for each loss. A single one that needs no choice is previewed instead of listed.</summary>
    private static async Task<string[][]> ListAsync(LostCluster site)
    {
        ToolResult preview = await site.UndoAsync("--dry-run");
        if (preview.ExitCode != 0)
        {
            Assert.Contains("Run the command of the loss", preview.Error);
            return CommandsIn(preview.Error);
        }

        string[] alone = ["undo", Orders.Topic, "--config", site.WriteConfiguration(1), "--bootstrap-server", site.Kafka.BootstrapServers];
        return preview.Out.Contains("nothing to undo", StringComparison.Ordinal) ? [] : [alone];
    }

    private static string[][] CommandsIn(string text) =>
    [
        .. from line in text.Split('\n')
           where line.StartsWith("  barnabas ", StringComparison.Ordinal)
           select Words().Matches(line).Skip(1).Select(static word => word.Value.Trim('"')).ToArray(),
    ];

    private static async Task RunAsync(string[] command) => (await OurTool.RunAsync(command[0], [.. command[1..], "--yes"])).Succeeded();

    [GeneratedRegex("\"[^\"]*\"|\\S+")]
    private static partial Regex Words();
}
