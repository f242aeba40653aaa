using Barnabas.Differential.Tests.Access;
using Barnabas.Interop.Tests.Brokers;
using Barnabas.Interop.Tests.Differential.Scenarios;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Interop.Tests.Differential.Access;

/// <summary>The APIs that administer security, and what follows from them, on Apache Kafka and on the target.</summary>
[Collection<SecuredCollection>]
public sealed class SecuredDifferentialTests(SecuredPeers peers)
{
    private const int TimeoutMs = 30_000;

    private static readonly Scenario[] s_scenarios = [.. AclScenarios.All, .. QuotaScenarios.All, .. ScramScenarios.All, .. TokenScenarios.All];

    public static TheoryData<string> Names => [.. s_scenarios.Select(scenario => scenario.Name)];

    [Theory]
    [MemberData(nameof(Names))]
    public async Task Answers_are_the_same(string scenario)
    {
        await peers.StartAsync();
        var wanted = s_scenarios.Single(s => s.Name == scenario);
        var (lowest, highest) = peers.Expected[wanted.Api];
        await peers.AssertSameAsync(wanted, lowest, highest, AllowedDifferences.Deliberate);
    }

    [Fact]
    public Task A_regular_expression_matches_only_topics_that_the_member_may_describe() => OnBothAsync(async node =>
    {
        await node.Admin.SharedTopicAsync($"{Known.Topic}-hidden");
        await node.Admin.SettleAsync();
        Peer member = await node.AsAsync(Account.Named("by_name"));
        var heartbeat = new ConsumerGroupHeartbeatRequest
        {
            GroupId = "known-pattern",
            MemberId = "member",
            RebalanceTimeoutMs = TimeoutMs,
            SubscribedTopicRegex = "known.*",
            TopicPartitions = [],
        };
        List<Guid> assigned = [];
        await Poll.UntilAsync("the member has partitions", TimeSpan.FromMinutes(1), async () =>
        {
            var answer = await member.PrepareAsync(heartbeat, 1);
            heartbeat.MemberEpoch = answer.MemberEpoch;
            return (assigned = answer.Assignment?.TopicPartitions.ConvertAll(static topic => topic.TopicId) ?? []).Count > 0;
        });
        Assert.Equal([node.Admin.IdOf(Known.Topic)], assigned);
    });

    [Fact]
    public Task A_fetch_session_loses_a_topic_with_the_right_to_it() => OnBothAsync(async node =>
    {
        string topic = await node.Admin.SharedTopicAsync("revoked", Batches.Of("a"));
        Peer reader = await node.AsAsync(Account.Allowed);
        var opened = await reader.PrepareAsync(new FetchRequest { SessionEpoch = 0, Topics = [new() { TopicId = node.Admin.IdOf(topic), Partitions = [new()] }] }, 13);
        Assert.Equal(ErrorCode.None, opened.Responses[0].Partitions[0].ErrorCode);

        await node.Admin.PrepareAsync(new CreateAclsRequest { Creations = [Acls.Of(Acls.Topic, topic, Acls.Read, Acls.Deny, principal: "User:*")] }, 3);
        await node.Admin.SettleAsync();
        var next = (await reader.PrepareAsync(new FetchRequest { SessionId = opened.SessionId, SessionEpoch = 1 }, 13)).Responses[0].Partitions[0];
        Assert.Equal((ErrorCode.TopicAuthorizationFailed, 0), (next.ErrorCode, next.Records.Length));
    });

    [Fact]
    public async Task A_fetch_session_is_neither_continued_nor_closed_by_another_user()
    {
        BrokerTarget.SkipOnApache("its sessions have no owner.");
        await peers.StartAsync();
        var (owner, other) = (peers.Nodes[1].Admin, await peers.Nodes[1].AsAsync(Account.Allowed));
        int id = (await owner.PrepareAsync(new FetchRequest { SessionEpoch = 0, Topics = [new() { Topic = Known.Topic, Partitions = [new()] }] }, 12)).SessionId;

        var next = new FetchRequest { SessionId = id, SessionEpoch = 1 };
        Assert.Equal(ErrorCode.FetchSessionIdNotFound, (await other.PrepareAsync(next, 12)).ErrorCode);
        await other.PrepareAsync(new FetchRequest { SessionId = id, SessionEpoch = -1 }, 12);
        Assert.Equal(ErrorCode.None, (await owner.PrepareAsync(next, 12)).ErrorCode);
    }

    [Fact]
    public Task A_refused_produce_without_acks_closes_the_connection() => OnBothAsync(async node =>
    {
        await using var connection = await WireConnection.ConnectAsync(node.PortOf(Account.Anonymous));
        await connection.TellAsync(Batches.Request(Known.Topic, Batches.Of("a"), acks: 0), 9);
        await Assert.ThrowsAsync<EndOfStreamException>(() => connection.ReceiveAsync());
    });

    [Fact]
    public Task No_secret_is_described_or_logged() => OnBothAsync(async node =>
    {
        var change = new IncrementalAlterConfigsRequest
        {
            Resources =
            [
                new()
                {
                    ResourceType = 4,
                    ResourceName = "1",
                    Configs = [new() { Name = "listener.name.sasl.ssl.key.password", Value = "key-secret" }, new() { Name = "plugin.credential", Value = "plugin-secret" }],
                },
            ],
        };
        Assert.Equal(ErrorCode.None, (await node.Admin.PrepareAsync(change, 1)).Responses[0].ErrorCode);
        await node.Admin.SettleAsync();

        var request = new DescribeConfigsRequest { Resources = [new() { ResourceType = 4, ResourceName = "1", ConfigurationKeys = null }], IncludeSynonyms = true };
        var configs = (await node.Admin.PrepareAsync(request, 4)).Results[0].Configs;
        Assert.Superset(
            new HashSet<string> { "listener.name.sasl.ssl.key.password", "listener.name.sasl.plain.sasl.jaas.config", "plugin.credential", "delegation.token.secret.key" },
            configs.Where(static config => config.IsSensitive).Select(static config => config.Name).ToHashSet());
        Assert.DoesNotContain("-secret", string.Join(' ', configs.SelectMany(static config => config.Synonyms.Select(static synonym => synonym.Value).Append(config.Value))));
        Assert.DoesNotContain("-secret", node.Process.Log, StringComparison.Ordinal);
    });

    private async Task OnBothAsync(Func<SecuredNode, Task> check)
    {
        await peers.StartAsync();
        await Task.WhenAll(peers.Nodes.Select(check));
    }
}
