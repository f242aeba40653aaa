using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Security;
using Barnabas.Testing;
using Barnabas.Tools.Tests.Policies;
using Barnabas.Tools.Tests.Running;
using static Barnabas.Tools.Tests.Restoring.UndoBench;

namespace Barnabas.Tools.Tests.Restoring;

/// <summary>An undo changes nothing unless its user may put everything back.</summary>
[Slow]
public sealed class UndoPermissionTests
{
    private static readonly TestUser Owner = new TestUser("owner").May(AclOperation.All, AclResourceType.Topic, "orders");
    private static readonly TestUser Creator = new TestUser("creator").Writes("orders").Reads("orders")
        .May(AclOperation.Create, AclResourceType.Topic, "orders");

    [Fact]
    public async Task A_topic_is_not_replaced_while_a_group_would_lose_its_offsets()
    {
        TestUser watcher = Owner.May(AclOperation.Describe, AclResourceType.Group, "billing");
        TestUser trusted = new TestUser("trusted").May(AclOperation.All, AclResourceType.Topic, "orders").Reads("orders", "billing");
        await using var site = await StartAsync(watcher, trusted);
        await site.DeleteRecordsAsync(before: 1);

        ToolResult refused = (await UndoAsync(site, watcher)).Failed();

        Assert.Contains("you may not put them back: billing.", refused.Error);
        Assert.DoesNotContain("will refuse producers", refused.Error);
        Assert.Equal(2, await site.CommittedAsync());
        (await UndoAsync(site, trusted)).Succeeded();
        Assert.Equal([(0, "a0"), (1, "a1")], await site.ReadAsync(Orders));
        Assert.Equal(2, await site.CommittedAsync());
    }

    [Fact]
    public async Task A_deleted_topic_needs_the_permissions_on_the_topic_but_none_on_its_groups()
    {
        await using var site = await StartAsync(Owner, Creator);
        await site.DeleteOrdersAsync();

        Assert.Contains("you lack these permissions on the topic orders: AlterConfigs.", (await UndoAsync(site, Creator)).Failed().Error);
        Assert.Null(site.Kafka.Broker.Image.Topics.Find("orders"));

        await site.Kafka.CreateTopicAsync("orders", 1);
        await site.WriteAsync(Orders, "b0");
        Assert.Contains("The offsets of group billing were not restored", (await UndoAsync(site, Owner)).Succeeded().Error);
        Assert.Equal([(0, "a0"), (1, "a1"), (2, "b0")], await site.ReadAsync(Orders));
    }

    [Fact]
    public async Task A_replacement_needs_the_permission_to_delete()
    {
        TestUser keeper = Creator.May(AclOperation.AlterConfigs, AclResourceType.Topic, "orders");
        await using var site = await StartAsync(keeper);
        await site.DeleteRecordsAsync(before: 1);
        Guid id = site.Kafka.Broker.Image.Topics.Find("orders")!.Id;

        ToolResult refused = (await UndoAsync(site, keeper)).Failed();

        Assert.Contains("You need Create and Delete", refused.Error);
        Assert.DoesNotContain("will refuse producers", refused.Error);
        Assert.Equal(id, site.Kafka.Broker.Image.Topics.Find("orders")!.Id);
    }

    [Fact]
    public async Task A_quota_stops_the_undo_of_a_team_before_any_change_and_does_not_apply_to_an_administrator()
    {
        TestUser team = Owner.Reads("orders", "billing");
        TestUser administrator = new TestUser("operator").May(AclOperation.All, AclResourceType.Topic, "orders").Reads("orders", "billing")
            .May(AclOperation.AlterConfigs, AclResourceType.Cluster, "kafka-cluster");
        await using var site = await StartAsync(team, administrator);
        await site.DeleteRecordsAsync(before: 1);
        (await RunAsync(site, administrator, "configs", "--alter", "--user-defaults", "--add-config", "producer_byte_rate=1")).Succeeded();
        await Poll.UntilAsync("the quota", LostCluster.Bound, () => !site.Kafka.Broker.Image.ClientQuotas.Entities.IsEmpty);

        ToolResult refused = (await UndoAsync(site, team)).Failed();
        (await UndoAsync(site, administrator)).Succeeded();

        Assert.Contains("Nothing has changed. Under your quota", refused.Error);
        Assert.Equal([(0, "a0"), (1, "a1")], await site.ReadAsync(Orders));
    }

    [Fact]
    public async Task Replacing_a_protected_topic_needs_the_permission_to_exempt_it()
    {
        TestUser team = Owner.Reads("orders", "billing");
        await using var site = await StartAsync(team);
        await site.DeleteRecordsAsync(before: 1);
        Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> rule = new()
        {
            [ConfigResource.AllBrokers] = [ConfigAlteration.Set("barnabas.topic.rule.all", "protected=true")],
        };
        (await site.Kafka.Admin.IncrementalAlterConfigsAsync(rule)).EnsureSuccess();
        await Poll.UntilAsync("the rule", LostCluster.Bound, () => site.Kafka.RulesText() != "");

        Assert.Contains("AlterConfigs on the cluster", (await UndoAsync(site, team)).Failed().Error);
        Assert.Equal([(1, "a1")], await site.ReadAsync(Orders));
    }

    private static async Task<LostCluster> StartAsync(params TestUser[] users)
    {
        LostCluster site = await LostCluster.StartAsync(users, ("barnabas.remote.storage.backup.interval.ms", "1000"));
        await site.Kafka.CreateTopicAsync("orders", 1);
        await site.WriteAsync(Orders, "a0", "a1");
        await site.CommitAsync(2);
        await site.NextPointAsync();
        return site;
    }

    private static Task<ToolResult> UndoAsync(LostCluster site, TestUser user) =>
        RunAsync(site, user, "undo", "orders", "--yes", "--config", site.WriteConfiguration(1));

    private static async Task<ToolResult> RunAsync(LostCluster site, TestUser user, string tool, params string[] words)
    {
        using var directory = new TemporaryDirectory();
        string login = Path.Combine(directory.Path, "login");
        await File.WriteAllLinesAsync(login, site.Kafka.ClientProperties(user.Name).Select(static pair => $"{pair.Key}={pair.Value}"));
        return await OurTool.RunAsync(tool, [.. words, "--bootstrap-server", site.Kafka.BootstrapServers, "--command-config", login]);
    }
}
