using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;
using Barnabas.Testing;
using ConfigurationException = Barnabas.Broker.Configuration.ConfigurationException;

namespace Barnabas.Broker.Tests.Requests;

/// <summary>Apache Kafka reads no string above 32,767 bytes, so none may get into a request, a response or a log.</summary>
[Slow]
public sealed class LongStringTests
{
    private const string Throttled = "leader.replication.throttled.replicas";

    private static readonly string Long = new('x', 40_000);
    private static readonly ConfigResource Orders = ConfigResource.Topic("orders");

    [Fact]
    public async Task Request_with_a_long_string_closes_its_connection()
    {
        await using var broker = await EmbeddedBroker.StartAsync();
        (IRequest Request, short Version)[] requests =
        [
            (new JoinGroupRequest { GroupId = "billing", ProtocolType = Long }, 7),
            (new ConsumerGroupHeartbeatRequest { GroupId = "billing", RackId = Long }, 1),
            (new InitProducerIdRequest { TransactionalId = Long }, 4),
            (new IncrementalAlterConfigsRequest { Resources = [new() { ResourceType = 4, Configs = [new() { Name = Long, Value = "1" }] }] }, 1),
        ];
        foreach (var (request, version) in requests)
        {
            await using var connection = await broker.ConnectAsync();
            var frame = new MessageWriter { LongStrings = LongStrings.Keep };
            frame.WriteInt32(0);
            new RequestHeader { RequestApiKey = (short)request.ApiKey, RequestApiVersion = version }.Encode(frame, HeaderVersions.OfRequest(request.ApiKey, version));
            request.Encode(frame, version);
            await Assert.ThrowsAnyAsync<IOException>(async () => await connection.SendAsync(frame));
        }
    }

    [Fact]
    public async Task Client_id_that_grows_when_its_malformed_bytes_are_replaced_closes_its_connection()
    {
        await using var broker = await EmbeddedBroker.StartAsync();
        await using var connection = await broker.ConnectAsync();
        var frame = new MessageWriter();
        frame.WriteInt32(0);
        frame.WriteInt16((short)ApiKey.ApiVersions);
        frame.WriteInt16(0);
        frame.WriteInt32(0);
        frame.WriteInt16(20_000);
        frame.WriteRaw([.. Enumerable.Repeat((byte)0xFF, 20_000)]);

        await Assert.ThrowsAnyAsync<IOException>(async () => await connection.SendAsync(frame));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Error_message_that_repeats_long_input_is_shortened(short version)
    {
        await using var broker = await EmbeddedBroker.StartAsync();
        await broker.CreateTopicAsync("orders");

        var response = await broker.CallAsync(
            new IncrementalAlterConfigsRequest { Resources = [new() { ResourceType = 2, ResourceName = "orders", Configs = [new() { Name = "retention.ms", Value = Long[..32_767] }] }] }, version);

        Assert.Equal(ErrorCode.InvalidConfig, response.Responses[0].ErrorCode);
        Assert.Matches(@"^Invalid value x{1,200}\.\.\.\d+-bytes-.{1,250}retention\.ms", response.Responses[0].ErrorMessage);
    }

    [Fact]
    public async Task List_cannot_grow_beyond_the_limit()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync("orders", 1, (Throttled, Replicas(0)));

        var error = await AlterAsync(kafka.Admin, new(Throttled, Replicas(3000), ConfigOperation.Append));

        Assert.Equal(ErrorCode.InvalidConfig, error?.Code);
        Assert.Contains($"The value of {Throttled} would be longer than 32767 bytes", error!.Message);
        Assert.Equal(Replicas(0), kafka.Broker.Image.Configurations.OfTopic("orders")[Throttled]);
    }

    [Fact]
    public async Task List_in_a_znode_cannot_grow_beyond_the_limit_and_one_that_is_beyond_it_can_be_deleted()
    {
        const string Znode = "/config/topics/orders";
        await using var site = await ZooKeeperSite.StartAsync(brokers: 1);
        await site.CreateTopicAsync("orders", 1);
        await site.SetAsync(Znode, $$$"""{"version":1,"config":{"{{{Throttled}}}":"{{{Replicas(0)}}},{{{Replicas(3000)}}}"}}""");
        await using var admin = ZooKeeperSite.AdminOf(await site.StartBrokerAsync(1));

        Assert.Contains("...40889-bytes-", (await admin.DescribeConfigsAsync([Orders]))[Orders].Value.Find(Throttled)!.Value);
        Assert.Null(await AlterAsync(admin, ConfigAlteration.Delete(Throttled)));
        Assert.Null(await AlterAsync(admin, ConfigAlteration.Set(Throttled, Replicas(0))));
        Assert.Equal(ErrorCode.InvalidConfig, (await AlterAsync(admin, new(Throttled, Replicas(3000), ConfigOperation.Append)))?.Code);
        Assert.InRange((await site.GetAsync(Znode))!.Length, Replicas(0).Length, short.MaxValue);
    }

    [Fact]
    public async Task Node_with_a_long_rack_does_not_start() => Assert.Contains(
        "broker.rack must not be longer than 32767 bytes", (await Assert.ThrowsAsync<ConfigurationException>(() => KafkaCluster.StartAsync(("broker.rack", Long)))).Message);

    [Fact]
    public async Task Our_clients_say_which_string_is_too_long()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync("orders");
        using var bound = new CancellationTokenSource(TimeSpan.FromSeconds(30), TimeProvider.System);
        await using var producer = kafka.CreateProducer<string, string>(new ProducerOptions { TransactionalId = Long });
        await using var consumer = kafka.CreateConsumer<string, string>(new ConsumerOptions { GroupId = Long });
        consumer.Subscribe(["orders"]);

        KafkaException?[] errors =
        [
            await AlterAsync(kafka.Admin, ConfigAlteration.Set(Throttled, Long)),
            await Assert.ThrowsAnyAsync<KafkaException>(async () => await producer.InitTransactionsAsync(bound.Token)),
            await Assert.ThrowsAnyAsync<KafkaException>(async () => await consumer.PollAsync(TimeSpan.FromSeconds(30), bound.Token)),
        ];

        Assert.All(errors, static error => Assert.Contains("is 40000 bytes long in UTF-8, but Kafka allows at most 32767 bytes", error?.Message));
    }

    [Fact]
    public async Task Topic_name_that_no_request_can_hold_fails_only_its_own_records()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await using var producer = kafka.CreateProducer<string, string>(new ProducerOptions { MaxBlockMs = 20_000 });

        var error = await Assert.ThrowsAnyAsync<KafkaException>(() => producer.SendAsync(new(Long, "key", "value")));

        Assert.Equal(ErrorCode.InvalidTopicException, error.Code);
        Assert.Equal(0, (await producer.SendAsync(new("orders", "key", "value"))).Offset);
    }

    private static string Replicas(int first) => string.Join(',', Enumerable.Range(first, 3000).Select(static partition => $"{partition}:1"));

    private static async Task<KafkaException?> AlterAsync(IAdminClient admin, ConfigAlteration alteration) =>
        (await admin.IncrementalAlterConfigsAsync(new Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> { [Orders] = [alteration] }))[Orders].Error;
}
