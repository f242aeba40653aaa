using System.Text.Json.Nodes;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Network.Serving;
using Barnabas.Operations.Surveys;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;
using Barnabas.Testing.Fakes;
using Barnabas.Testing.Time;
using Barnabas.WebConsole.Tests.Fixtures;
using Microsoft.Extensions.Logging;

namespace Barnabas.WebConsole.Tests.Api;

public sealed class RightsTests
{
    private const string Topic = "GET topic?topic=orders";

    private static readonly TestUser Consumer = new TestUser("carol").Reads("orders", "billing");

    /// <summary>Longer than any survey or status is reused.</summary>
    private static readonly TimeSpan Refresh = TimeSpan.FromSeconds(5);

    private readonly LogLines _log = new() { Lowest = LogLevel.Information };
    private readonly RunningTime _time = new(TimeProvider.System);

    private List<string> Denials => _log.Texts.FindAll(static line => line.Contains("User:carol is Denied"));

    [Fact]
    public async Task Pages_that_refresh_repeat_no_refused_request()
    {
        string[] pages =
        [
            "GET topics", "GET topics/compacted", Topic, "GET groups", "GET group?group=billing", "GET subjects",
            "GET cluster", "GET cluster/problems", "GET why?kind=changes", "GET why?kind=topic&name=orders",
            "GET why?kind=group&name=billing",
        ];
        await using Site site = await StartAsync(Consumer);
        await RefreshAsync();
        List<string> first = Denials;
        Assert.InRange(first.Count, 1, 5);

        await RefreshAsync();
        Assert.Equal(first, Denials);

        async Task RefreshAsync()
        {
            _time.Advance(Refresh);
            foreach (string page in pages)
            {
                await site.CallAsync(page);
            }
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_new_permission_on_the_cluster_shows_after_a_minute_or_a_reload(bool reloads)
    {
        await using Site site = await StartAsync(Consumer);
        JsonNode cluster = await site.CallAsync("GET cluster");
        Assert.Equal((false, false), ((bool)cluster["mayDescribe"]!, (bool)cluster["mayDrain"]!));

        await GrantAsync(site, AclResourceType.Cluster, "kafka-cluster", AclOperation.Alter);
        _time.Advance(reloads ? Refresh : RefusalCache.Lifetime);
        if (reloads)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, site.Url) { Headers = { { "Sec-Fetch-Dest", "document" } } };
            using var page = await site.Http.SendAsync(request);

            // The node begins the survey after it has sent the page, but before the connection's next request.
            page.EnsureSuccessStatusCode();
        }

        cluster = await site.CallAsync("GET cluster");
        Assert.Equal((true, true), ((bool)cluster["mayDescribe"]!, (bool)cluster["mayDrain"]!));
        Assert.NotNull(cluster["brokers"]![0]!["directories"]);
        Assert.Equal((false, false, true), OffersOf(await site.CallAsync(Topic)));
    }

    [Fact]
    public async Task A_topic_offers_what_the_user_may_do_and_everything_if_that_is_unknown()
    {
        await using Site site = await StartAsync(Consumer);
        Assert.Equal((false, false, false), OffersOf(await site.CallAsync(Topic)));

        await GrantAsync(site, AclResourceType.Topic, "orders", AclOperation.Write);
        await GrantAsync(site, AclResourceType.Topic, "orders", AclOperation.DescribeConfigs);
        JsonNode topic = await site.CallAsync(Topic);
        Assert.Equal((true, false, false), OffersOf(topic));
        Assert.NotNull(topic["retention"]);

        foreach (int unknown in (int[])[int.MinValue, 0])
        {
            site.Cluster.Replies.On(ApiKey.Metadata, FakeReply.Change<MetadataResponse>(
                response => response.Topics.ForEach(described => described.TopicAuthorizedOperations = unknown)));
            Assert.Equal((true, true, true), OffersOf(await site.CallAsync(Topic)));
        }
    }

    private static (bool Produce, bool Empty, bool Delete) OffersOf(JsonNode topic) =>
        ((bool)topic["mayProduce"]!, (bool)topic["mayEmpty"]!, (bool)topic["mayDelete"]!);

    private static async Task GrantAsync(Site site, AclResourceType type, string name, AclOperation operation)
    {
        int before = site.Cluster.Broker.Image.Acls.Entries.Count;
        (await site.Cluster.Admin.CreateAclsAsync([new AclBinding(type, name, "User:carol", operation)])).EnsureSuccess();
        await Wait.UntilAsync(() => Task.FromResult(site.Cluster.Broker.Image.Acls.Entries.Count > before));
    }

    private async Task<Site> StartAsync(TestUser user)
    {
        var options = new KafkaClusterOptions { SecurityProtocol = SecurityProtocol.SaslPlaintext, Users = [user], Logging = _log };
        Site site = await Site.StartAsync(options, time: _time);
        await site.FillAsync("orders", 1, 5, Shop.Order);
        await site.CommitAsync("billing", "orders", 2);
        await site.CallAsync("POST session", new { user = user.Name, password = user.Password });

        // The login begins a survey, whose requests must not time out when a test moves the clock.
        await site.CallAsync("GET topics");
        return site;
    }
}
