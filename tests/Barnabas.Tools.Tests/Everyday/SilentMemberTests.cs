using Barnabas.Client;
using Barnabas.Client.Configuration;
using Barnabas.Client.Consuming;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Fakes;

namespace Barnabas.Tools.Tests.Everyday;

/// <summary>An old record waits for a member that has died, or for one that is alive and hangs.</summary>
public sealed class SilentMemberTests : Workstation
{
    private static readonly string Member = $"{DefaultClientId.OfConsumerOn(Environment.MachineName)} at 127.0.0.1";

    [Theory]
    [Slow]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public async Task A_dead_member_is_named_and_no_record_is_blamed(GroupProtocol protocol)
    {
        await using var consumer = await JoinAsync(protocol);
        ApiKey heartbeat = protocol == GroupProtocol.Classic ? ApiKey.Heartbeat : ApiKey.ConsumerGroupHeartbeat;
        Kafka.Replies.On(heartbeat, FakeReply.Drop);

        var asked = LinesAsync("why group billing");
        var described = (await RunAsync("groups describe billing", [])).Succeeded();
        string why = string.Join('\n', await asked);
        Kafka.Replies.Reset(heartbeat);

        Assert.Matches(@"orders +0 +0 +1 +1 +consumer-\S+ +\S+ +member silent", described.Out);
        Assert.All([described.Error, why], static text => Assert.Contains($"{Member} has sent no heartbeat for ", text));
        Assert.DoesNotContain("stuck", described.Out + described.Error + why);
    }

    [Theory]
    [Slow]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_member_that_sends_heartbeats_is_stuck_at_its_record(bool isTold)
    {
        await using var consumer = await JoinAsync(GroupProtocol.Classic);
        if (!isTold)
        {
            Kafka.Replies.On(ApiKey.DescribeGroups, FakeReply.Change<DescribeGroupsResponse>(
                static response => response.Groups[0].Members.ForEach(static member => member.UnknownTaggedFields = null)));
        }

        var described = (await RunAsync("groups describe billing", [])).Succeeded();

        Assert.Contains("consume orders -p 0 --offset 0", described.Error);
        Assert.DoesNotContain("silent", described.Out + described.Error);
        Assert.Equal(!isTold, described.Error.Contains($"Check that {Member} still runs"));
    }

    [Theory]
    [InlineData("billing-7d9f.prod", "consumer-billing-7d9f.prod")]
    [InlineData("Büro 2,a=b", "consumer-B_ro_2_a_b")]
    public void The_default_client_id_has_only_plain_characters(string host, string id) =>
        Assert.Equal(id, DefaultClientId.OfConsumerOn(host));

    private async Task<KafkaConsumer<string, string>> JoinAsync(GroupProtocol protocol)
    {
        await using var producer = Kafka.CreateProducer<string, string>();
        await producer.SendAsync(new("orders", 0, TimeProvider.System.GetUtcNow().AddHours(-1).ToUnixTimeMilliseconds(), "key", "old"));
        var options = new ConsumerOptions { GroupId = "billing", GroupProtocol = protocol, EnableAutoCommit = false };
        var consumer = Kafka.CreateConsumer<string, string>(options with { AutoOffsetReset = AutoOffsetReset.Earliest });
        consumer.Subscribe(["orders"]);
        await consumer.ReadAllAsync().FirstAsync();
        await consumer.CommitAsync(new Dictionary<TopicPartition, OffsetAndMetadata> { [new("orders", 0)] = new(0) });
        return consumer;
    }
}
