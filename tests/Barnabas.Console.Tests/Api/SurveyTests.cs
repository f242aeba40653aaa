using System.Text.Json;
using Barnabas.Client.Administration;
using Barnabas.Operations.Surveys;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Fakes;
using Barnabas.WebConsole.Serving;
using Barnabas.WebConsole.Sessions;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Api;

public sealed class SurveyTests
{
    [Fact]
    public async Task Rounds_follow_the_cluster_and_keep_no_figure_that_was_not_told_again()
    {
        const int Groups = BrokerCalls.ItemsPerRequest + 1;
        await using var site = await Site.StartAsync();
        await using var calls = new BrokerCalls(1, new() { BootstrapServers = site.Cluster.BootstrapServers });
        var survey = new Survey(calls);
        await site.FillAsync("orders", 2, 20, Shop.Order);
        await site.CommitAsync("slow", "orders", 1, 2);
        await Task.WhenAll(Enumerable.Range(1, Groups - 1).Select(number => site.CommitAsync($"fast-{number}", "orders", 10, 9)));
        Assert.Equal((Groups, 17, null), await RoundAsync());

        await site.CallAsync("POST records?topic=orders", new { value = "" });
        await site.CallAsync("DELETE group?group=slow");
        Assert.Equal((Groups - 1, 2, 0.5), await RoundAsync());

        site.Cluster.Replies.Next(ApiKey.ListGroups, FakeReply.Answer(new ListGroupsResponse { ErrorCode = ErrorCode.CoordinatorLoadInProgress }));
        Assert.Equal((null, null, 0), await RoundAsync());
        Assert.Equal(Groups - 1, survey.Groups.All.Count(group => group is { State: "Unknown", Lag: null }));

        site.Cluster.Replies.Next(ApiKey.DescribeLogDirs, FakeReply.Drop);
        Assert.Equal((null, null, null), await RoundAsync());
        Assert.StartsWith("Broker 1 cannot be reached.", survey.Gaps[0]);
        await Wait.UntilAsync(async () => await BrokerCalls.TryAsync(() => calls.MetadataAsync([])) is null);

        await site.CallAsync("DELETE topic?topic=orders");
        await site.FillAsync("orders", 1, 30, Shop.Order);
        Assert.Null((await RoundAsync()).Rate);
        Assert.Equal(30, Assert.Single(survey.Find("orders")!.Partitions).End);

        async Task<(int? Groups, long? Lag, double? Rate)> RoundAsync()
        {
            await survey.UpdateAsync(TimeSpan.FromSeconds(2));
            var topic = survey.Find("orders")!;
            return (topic.Groups, topic.WorstLag, topic.Rate);
        }
    }

    [Fact]
    public async Task The_own_broker_tells_the_same_without_a_connection_unless_there_are_quotas()
    {
        await using var site = await Site.StartAsync();
        await site.FillAsync("orders", 3, 30, Shop.Order);
        await Task.WhenAll(Enumerable.Range(0, 10).Select(number => site.CommitAsync($"group-{number}", "orders", number, 5)));
        var node = site.Cluster.Broker;
        AdminOptions options = new() { BootstrapServers = site.Cluster.BootstrapServers, ClientId = "surveyor" };
        await using var local = new BrokerCalls(1, options, new OwnBroker(() => node, node.Listeners[0].Name));
        await using var remote = new BrokerCalls(1, options with { ClientId = "other" });

        string told = await TellAsync(local);
        Assert.Contains("\"groups\":10,\"lag\":15", told);
        Assert.Equal(await TellAsync(remote), told);
        Assert.Equal(0, node.Disconnect("surveyor"));

        await site.CallAsync("PUT quotas", new { key = "request_percentage", value = 200, user = "ANONYMOUS" });
        await Wait.UntilAsync(() => Task.FromResult(!node.Image.ClientQuotas.Entities.IsEmpty));
        Assert.Equal(told, await TellAsync(local));
        Assert.NotEqual(0, node.Disconnect("surveyor"));

        static async Task<string> TellAsync(BrokerCalls calls)
        {
            var survey = new Survey(calls);
            await survey.UpdateAsync(TimeSpan.Zero);
            var topic = survey.Find("orders")!;
            return JsonSerializer.Serialize(
                new Fields
                {
                    ["gaps"] = survey.Gaps,
                    ["topic"] = topic,
                    ["partitions"] = topic.Partitions,
                    ["groups"] = survey.Groups.All.OrderBy(group => group.Name),
                },
                ApiJson.Strict);
        }
    }
}
