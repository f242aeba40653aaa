using Barnabas.Differential.Tests.Wire;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Differential.Tests.Access;

/// <summary>What follows from ACLs and secrets, on our node and on Apache Kafka's alike.</summary>
public abstract class SecuredNodeChecks(SecuredFixture fixture)
{
    private const int TimeoutMs = 30_000;

    [Fact]
    public async Task A_regular_expression_matches_only_topics_that_the_member_may_describe()
    {
        SecuredNode node = await StartAsync();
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
    }

    [Fact]
    public async Task A_fetch_session_loses_a_topic_with_the_right_to_it()
    {
        SecuredNode node = await StartAsync();
        string topic = await node.Admin.SharedTopicAsync("revoked", Batches.Of("a"));
        Peer reader = await node.AsAsync(Account.Allowed);
        var opened = await reader.PrepareAsync(new FetchRequest { SessionEpoch = 0, Topics = [new() { TopicId = node.Admin.IdOf(topic), Partitions = [new()] }] }, 13);
        Assert.Equal(ErrorCode.None, opened.Responses[0].Partitions[0].ErrorCode);

        await node.Admin.PrepareAsync(new CreateAclsRequest { Creations = [Acls.Of(Acls.Topic, topic, Acls.Read, Acls.Deny, principal: "User:*")] }, 3);
        await node.Admin.SettleAsync();
        var next = (await reader.PrepareAsync(new FetchRequest { SessionId = opened.SessionId, SessionEpoch = 1 }, 13)).Responses[0].Partitions[0];
        Assert.Equal((ErrorCode.TopicAuthorizationFailed, 0), (next.ErrorCode, next.Records.Length));
    }

    [Fact]
    public async Task A_refused_produce_without_acks_closes_the_connection()
    {
        SecuredNode node = await StartAsync();
        await using var connection = await WireConnection.ConnectAsync(node.PortOf(Account.Anonymous));
        await connection.TellAsync(Batches.Request(Known.Topic, Batches.Of("a"), acks: 0), 9);
        await Assert.ThrowsAsync<EndOfStreamException>(() => connection.ReceiveAsync());
    }

    [Fact]
    public async Task No_secret_is_described_or_logged()
    {
        SecuredNode node = await StartAsync();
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
        Assert.DoesNotContain("-secret", node.Node.Log, StringComparison.Ordinal);
    }

    private protected Task<SecuredNode> StartAsync() => fixture.StartAsync();
}
