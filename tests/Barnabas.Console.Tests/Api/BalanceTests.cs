using Barnabas.Client.Administration.Topics;
using Barnabas.Testing;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Api;

public sealed class BalanceTests
{
    [Fact]
    public async Task Brokers_balance_once_on_request_although_the_mode_is_off()
    {
        Tier.RequireAll();
        await using var site = await Site.StartAsync(new KafkaClusterOptions { Brokers = 2, InMemoryDisk = true });
        (await site.Cluster.Admin.CreateTopicsAsync([new NewTopic("orders") { Assignments = [[1], [1]] }])).EnsureSuccess();
        await site.UntilAsync("GET cluster/balance", static plan => (int)plan["brokers"]![1]!["after"]!["replicas"]! == 1);

        await site.CallAsync("POST cluster/balance", new { });

        await site.UntilAsync("GET why?kind=balancer", static why => why.ToJsonString().Contains("has moved from 1 to 2"));
        await site.UntilAsync("GET why?kind=balancer", static why => !why.ToJsonString().Contains("the balancer is"));
        await site.UntilAsync("GET cluster/balance", static plan => (int)plan["moves"]! == 0 && plan["refusal"] is null);
    }

    [Fact]
    [Slow]
    public async Task The_run_keeps_to_the_settings_of_its_preview_although_only_another_broker_has_them()
    {
        await using var site = await Site.StartAsync(new KafkaClusterOptions { Brokers = 2, InMemoryDisk = true });
        NewTopic[] topics = [new("pinned") { Assignments = [[1], [1], [1], [1]] }, new("free") { Assignments = [[1]] }];
        (await site.Cluster.Admin.CreateTopicsAsync(topics)).EnsureSuccess();
        Dictionary<string, string> settings = new() { ["barnabas.balancer.exclude.topics"] = "pinned", ["barnabas.balancer.throttle"] = "102400" };
        await site.CallAsync("PUT broker/config?broker=2", settings);
        await site.UntilAsync("GET cluster/balance", static plan => (int)plan["moves"]! == 1 && $"{plan["summary"]}".Contains("100 KiB"));

        await site.CallAsync("POST cluster/balance", new { });

        await site.UntilAsync("GET cluster/balance", static plan => (int)plan["moves"]! == 0 && plan["refusal"] is null);
        var moved = site.Cluster.Broker.Image.Topics.ById.Values.Where(static topic => topic.Partitions.Any(static one => one.Replicas.Contains(2)));
        Assert.Equal(["free"], moved.Select(static topic => topic.Name));
    }
}
