using System.Text.RegularExpressions;
using Barnabas.Client.Consuming;
using Barnabas.Client.Consuming.Groups;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Fakes;

namespace Barnabas.Client.Tests.Consuming.Scripted;

/// <summary>What a consumer reads, and asks the cluster about, when the topics that it wants change.</summary>
public sealed class SubscriptionTests : ScriptedConsumers
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(GroupProtocol.Classic, ApiKey.Heartbeat)]
    [InlineData(GroupProtocol.Consumer, ApiKey.ConsumerGroupHeartbeat)]
    public async Task Topic_that_the_subscription_drops_gives_no_records_while_it_is_still_assigned(GroupProtocol protocol, ApiKey heartbeat)
    {
        Cluster.AddTopic("u");
        Write(Partition, "a", "b");
        await using var consumer = Consumer("g", options => options with { GroupProtocol = protocol, MaxPollRecords = 1 });
        consumer.Subscribe(["t"]);
        Assert.Equal(["a"], await ReadAsync(consumer, 1));
        // While a heartbeat is in flight, the group cannot learn of another subscription.
        TaskCompletionSource asked = new(), answered = new();
        Cluster.Next(heartbeat, _ =>
        {
            asked.SetResult();
            return FakeReply.When(answered.Task);
        });
        await Time.RunAsync(asked.Task, TimeSpan.FromSeconds(5));

        consumer.Subscribe(["u"]);

        Assert.Empty(await PollAsync(consumer, ShortPoll));
        Assert.Equal(T0, Assert.Single(consumer.Assignment));
        Assert.Empty(consumer.Paused);
        consumer.Subscribe(["t", "u"]);
        Assert.Equal(["b"], await ReadAsync(consumer, 1));
        answered.SetResult();
    }

    [Fact]
    public async Task Pattern_replaces_a_subscription_that_has_no_topics()
    {
        Write(Partition, "a");
        await using var consumer = Consumer("g");
        consumer.Subscribe([]);

        consumer.Subscribe(new Regex("^t$"));

        Assert.Equal(["a"], await ReadAsync(consumer, 1));
    }

    [Theory]
    [InlineData("assigned")]
    [InlineData("subscribed")]
    [InlineData("unsubscribed")]
    [InlineData("looked up")]
    public async Task Topic_that_is_no_longer_wanted_is_not_created_again_after_its_deletion(string use)
    {
        Cluster.AutoCreateTopics = true;
        Cluster.AddTopic("u");
        Write(Partition, "a");
        Write(Cluster.Partition("u", 0), "x");
        await using var consumer = Consumer("g", static options => options with { AllowAutoCreateTopics = true, MetadataMaxAgeMs = 1000 });
        await UseAsync(consumer, use);
        if (use == "subscribed")
        {
            consumer.Subscribe(["u"]);
        }
        else
        {
            consumer.Assign([new("u", 0)]);
        }

        Assert.Equal(["x"], await ReadAsync(consumer, 1));
        await RefreshTwiceAsync(consumer);

        Cluster.RemoveTopic("t");

        await RefreshTwiceAsync(consumer);
        Assert.Null(Cluster.FindTopic("t"));
    }

    [Fact]
    public async Task Leader_follows_the_topics_of_other_members_and_its_own_new_ones()
    {
        Cluster.AddTopic("u");
        Cluster.AddTopic("theirs");
        Write(Cluster.Partition("u", 0), "x");
        byte[] theirs = ConsumerProtocolCodec.Encode(new ConsumerProtocolSubscription { Topics = ["theirs"] });
        Cluster.On(ApiKey.JoinGroup, FakeReply.Change<JoinGroupResponse>(join => join.Members.Add(new() { MemberId = "other", Metadata = theirs })));
        await using var consumer = Consumer("g", static options => options with { MetadataMaxAgeMs = 1000 });
        consumer.Subscribe(["t"]);
        await PollUntilAsync(consumer, () => consumer.Assignment.Count > 0);

        consumer.Subscribe(["t", "u"]);

        Assert.Equal(["x"], await ReadAsync(consumer, 1));
        await RefreshTwiceAsync(consumer);
        Assert.Equal(["t", "theirs", "u"], Cluster.Received<MetadataRequest>()[^1].Topics!.Select(static topic => topic.Name).Order());
    }

    [Fact]
    public async Task Topic_that_may_not_be_read_fails_no_poll_once_the_subscription_has_dropped_it()
    {
        Write(Partition, "a");
        Cluster.On(ApiKey.Metadata, FakeReply.Change<MetadataResponse>(static response =>
            response.Topics.FindAll(static topic => topic.Name == "secret").ForEach(static topic => topic.ErrorCode = ErrorCode.TopicAuthorizationFailed)));
        await using var consumer = Consumer("g");
        consumer.Subscribe(["secret"]);
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, (await FailAsync<KafkaException>(consumer)).Code);

        consumer.Subscribe(["t"]);

        Assert.Equal(["a"], await ReadAsync(consumer, 1));
    }

    [Theory]
    [InlineData("")]
    [InlineData("FFFF00000000FFFFFFFF")]
    [InlineData("0003FFFFFFF0")]
    [InlineData("00037FFFFFFF")]
    [InlineData("000300000001FFF0")]
    public async Task Leader_survives_a_malformed_subscription_of_another_member(string hex)
    {
        Write(Partition, "a");
        Cluster.Next(ApiKey.JoinGroup, FakeReply.Default);
        Cluster.Next(ApiKey.JoinGroup, FakeReply.Change<JoinGroupResponse>(
            join => join.Members.Add(new() { MemberId = "other", Metadata = Convert.FromHexString(hex) })));
        await using var consumer = Consumer("g");
        consumer.Subscribe(["t"]);

        Assert.Equal(ErrorCode.InconsistentGroupProtocol, (await FailAsync<KafkaException>(consumer)).Code);
        Assert.Equal(["a"], await ReadAsync(consumer, 1));
    }

    private async Task UseAsync(KafkaConsumer<string?, string?> consumer, string use)
    {
        switch (use)
        {
            case "looked up":
                await Time.RunAsync(consumer.EndOffsetsAsync([T0], Token));
                return;
            case "assigned":
                consumer.Assign([T0]);
                break;
            default:
                consumer.Subscribe(["t"]);
                break;
        }

        await ReadAsync(consumer, 1);
        if (use == "unsubscribed")
        {
            await Time.RunAsync(consumer.UnsubscribeAsync(Token));
        }
    }

    private Task RefreshTwiceAsync(KafkaConsumer<string?, string?> consumer)
    {
        int enough = Cluster.Count(ApiKey.Metadata) + 2;
        return PollUntilAsync(consumer, () => Cluster.Count(ApiKey.Metadata) >= enough);
    }
}
