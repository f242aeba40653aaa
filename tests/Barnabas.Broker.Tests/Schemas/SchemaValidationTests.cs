using System.Buffers.Binary;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Network.Connecting;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;

namespace Barnabas.Broker.Tests.Schemas;

[Slow]
public sealed class SchemaValidationTests
{
    private const string Topic = "orders";
    private static readonly (string, string) Values = ("confluent.value.schema.validation", "true");

    [Theory]
    [InlineData(CompressionCodec.None)]
    [InlineData(CompressionCodec.Zstd)]
    public async Task A_batch_is_refused_with_the_indexes_of_its_records_that_lack_a_schema_of_the_topic(CompressionCodec codec)
    {
        await using var node = await EmbeddedBroker.StartAsync();
        await node.CreateTopicAsync(Topic, 1, Values);
        var (own, foreign) = (await node.Broker.RegisterAsync("orders-value", 1), await node.Broker.RegisterAsync("payments-value", 2));

        var refused = await ProduceAsync(node, Request(new() { Codec = codec }, Value(own), Value(foreign), new(), Value(99), Value(own), new(Value: [0, 0])));
        var accepted = await ProduceAsync(node, Request(new() { Codec = codec }, Value(own), new(Key: "any key"u8.ToArray())));

        Assert.Equal(ErrorCode.InvalidRecord, refused.ErrorCode);
        Assert.Equal([1, 3, 5], refused.RecordErrors.Select(static error => error.BatchIndex));
        Assert.Equal("The value has the schema 2, which is not registered under the subject orders-value.", refused.RecordErrors[0].BatchIndexErrorMessage);
        Assert.Equal((ErrorCode.None, 0), (accepted.ErrorCode, accepted.BaseOffset));
    }

    [Fact]
    public async Task The_last_header_names_the_schema_instead_of_the_prefix()
    {
        await using var node = await EmbeddedBroker.StartAsync();
        await node.CreateTopicAsync(Topic, 1, Values);
        var registered = (await node.Broker.TryRegisterAsync("orders-value", 1)).Ok;
        byte[] guid = [1, .. Convert.FromHexString(((string)registered["guid"]!).Replace("-", "", StringComparison.Ordinal))];
        RecordHeader known = new("__value_schema_id", guid), unknown = new("__value_schema_id", [1, .. new byte[16]]);

        var answer = await ProduceAsync(node, Request(
            new(),
            new(Value: [42], Headers: [known]),
            new(Value: [42], Headers: [unknown, known]),
            new(Value: [42], Headers: [new("__value_schema_id", Prefix(1))]),
            new(Value: guid),
            new(Value: Prefix(1), Headers: [known, unknown]),
            new(Value: [42], Headers: [new("__key_schema_id", guid)])));

        Assert.Equal([4, 5], answer.RecordErrors.Select(static error => error.BatchIndex));
    }

    [Theory]
    [InlineData("TopicNameStrategy", 0)]
    [InlineData("RecordNameStrategy", 1)]
    [InlineData("TopicRecordNameStrategy", 2)]
    public async Task The_strategy_names_the_subject(string strategy, int accepted)
    {
        await using var node = await EmbeddedBroker.StartAsync();
        await node.CreateTopicAsync(
            Topic, 1, ("confluent.key.schema.validation", "true"), ("confluent.key.subject.name.strategy", $"io.confluent.kafka.serializers.subject.{strategy}"));
        List<Row> rows = [];
        foreach (string subject in (string[])["orders-key", "shop.Order", "orders-shop.Order", "orders-value"])
        {
            rows.Add(new(Key: Prefix(await node.Broker.RegisterAsync(subject, rows.Count)), Value: [42]));
        }

        var answer = await ProduceAsync(node, Request(new(), [.. rows]));

        Assert.Equal(Enumerable.Range(0, rows.Count).Where(index => index != accepted), answer.RecordErrors.Select(static error => error.BatchIndex));
    }

    [Fact]
    public async Task Validation_begins_when_the_key_is_set_and_does_not_create_the_registry()
    {
        await using var node = await EmbeddedBroker.StartAsync();
        await node.CreateTopicAsync(Topic);
        Assert.Equal(ErrorCode.None, (await ProduceAsync(node, Request(new(), Value(1)))).ErrorCode);

        await node.CallAsync(
            new IncrementalAlterConfigsRequest { Resources = [new() { ResourceType = 2, ResourceName = Topic, Configs = [new() { Name = Values.Item1, Value = "true" }] }] }, 0);

        Assert.Equal(ErrorCode.InvalidRecord, (await ProduceAsync(node, Request(new(), Value(1)))).ErrorCode);
        Assert.Null(node.Broker.Image.Topics.Find("_schemas"));
    }

    [Fact]
    public async Task An_old_message_format_is_no_way_around_and_a_damaged_batch_is_called_damaged()
    {
        await using var node = await EmbeddedBroker.StartAsync();
        await node.CreateTopicAsync(Topic, 1, Values);
        int id = await node.Broker.RegisterAsync("orders-value", 1);
        var damaged = Request(new(), Value(id));
        byte[] bytes = damaged.TopicData[0].PartitionData[0].Records.Memory.ToArray();
        bytes[^2] ^= 0x40;
        damaged.TopicData[0].PartitionData[0].Records = new(bytes);

        Assert.Equal(ErrorCode.CorruptMessage, (await ProduceAsync(node, damaged)).ErrorCode);
        Assert.Equal(ErrorCode.InvalidRecord, (await ProduceAsync(node, Legacy(id + 1), version: 2)).ErrorCode);
        Assert.Equal(ErrorCode.None, (await ProduceAsync(node, Legacy(id), version: 2)).ErrorCode);

        static ProduceRequest Legacy(int id)
        {
            byte[] message = [.. new byte[11], 23 + 4, .. new byte[4], 1, 0, .. new byte[8], 0xFF, 0xFF, 0xFF, 0xFF, 0, 0, 0, 5, .. Prefix(id)];
            BinaryPrimitives.WriteUInt32BigEndian(message.AsSpan(12), System.IO.Hashing.Crc32.HashToUInt32(message.AsSpan(16)));
            var request = Request(new(), Value(id));
            request.TopicData[0].PartitionData[0].Records = new(message);
            return request;
        }
    }

    [Fact]
    public async Task Without_a_registry_nothing_gets_past()
    {
        await using var node = await EmbeddedBroker.StartAsync(("barnabas.schema.registry.enable", "false"));
        await node.CreateTopicAsync(Topic, 1, Values);

        var answer = await ProduceAsync(node, Request(new(), Value(1)));

        Assert.Equal(ErrorCode.InvalidRecord, answer.ErrorCode);
        Assert.Contains("barnabas.schema.registry.enable", answer.ErrorMessage, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Requests_keep_their_order_while_one_waits_for_a_schema_from_another_broker()
    {
        await using var site = await QuorumSite.StartAsync();
        var (registry, broker) = await StartApartAsync(site);
        await using var connection = await ConnectAsync(broker);
        int first = await registry.RegisterAsync("orders-value", 0);

        for (int round = 0, sequence = 0; round < 5; round++)
        {
            int fresh = await registry.RegisterAsync("orders-value", round + 1);
            var answers = await Task.WhenAll([Send(first), Send(fresh), Send(first), Send(first)]);

            Assert.Equal(Enumerable.Range(sequence - 4, 4).Select(static offset => (ErrorCode.None, (long)offset)), answers.Select(static answer => (answer.ErrorCode, answer.BaseOffset)));

            Task<ProduceResponse.PartitionProduceResponse> Send(int id) => ProduceAsync(connection, Request(Idempotent(sequence++), Value(id)));
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(70)] // The log has expired this producer.
    public async Task Without_the_leader_an_unknown_schema_is_refused_retriably_and_is_not_overtaken(int sequence)
    {
        await using var site = await QuorumSite.StartAsync();
        var (registry, broker) = await StartApartAsync(site);
        await using var connection = await ConnectAsync(broker);
        int known = await broker.RegisterAsync("orders-value", 1);
        site.Network.CutOff("broker-1");
        int fresh = await registry.RegisterAsync("orders-value", 2);

        Assert.Equal([ErrorCode.NotEnoughReplicas, ErrorCode.NotEnoughReplicas], await SendBothAsync());
        Assert.Equal(ErrorCode.None, (await ProduceAsync(connection, Request(new(), Value(known)))).ErrorCode);

        site.Network.Heal("broker-1");
        await broker.SchemaAsync(fresh);
        Assert.Equal([ErrorCode.None, ErrorCode.None], await SendBothAsync());

        async Task<ErrorCode[]> SendBothAsync() =>
        [
            .. from answer in await Task.WhenAll(
                ProduceAsync(connection, Request(Idempotent(sequence), Value(fresh))),
                ProduceAsync(connection, Request(Idempotent(sequence + 1), Value(known))))
               select answer.ErrorCode,
        ];
    }

    /// <summary>The first broker has the registry's topic, and the second the validated one.</summary>
    private static async Task<(KafkaBroker Registry, KafkaBroker Broker)> StartApartAsync(QuorumSite site)
    {
        var (registry, broker) = (await site.StartBrokerAsync(1), await site.StartBrokerAsync(2));
        await ClusterRegistryTests.CreateTopicAsync(registry, "_schemas", ("cleanup.policy", "compact"), 1);
        await ClusterRegistryTests.CreateTopicAsync(broker, Topic, Values, 2);
        return (registry, broker);
    }

    private static Task<KafkaConnection> ConnectAsync(KafkaBroker broker) => KafkaConnection.ConnectAsync("127.0.0.1", broker.Listeners[0].Port, new(), TimeProvider.System);

    private static RecordBatchOptions Idempotent(int sequence) => new() { ProducerId = 5, ProducerEpoch = 0, BaseSequence = sequence };

    private static byte[] Prefix(int id) => [0, 0, 0, (byte)(id >> 8), (byte)id];

    private static Row Value(int id) => new(Value: Prefix(id));

    private static ProduceRequest Request(RecordBatchOptions options, params Row[] rows)
    {
        using var batch = new RecordBatchBuilder(options);
        foreach (var row in rows)
        {
            batch.Append(0, row.Key, row.Value, row.Headers);
        }

        return new() { Acks = -1, TimeoutMs = 30_000, TopicData = [new() { Name = Topic, PartitionData = [new() { Records = new(batch.ToArray()) }] }] };
    }

    private static async Task<ProduceResponse.PartitionProduceResponse> ProduceAsync(EmbeddedBroker node, ProduceRequest request, short version = 9) =>
        (await node.CallAsync(request, version)).Responses[0].PartitionResponses[0];

    private static async Task<ProduceResponse.PartitionProduceResponse> ProduceAsync(KafkaConnection connection, ProduceRequest request) =>
        (await EmbeddedBroker.CallAsync(connection, request, 9)).Responses[0].PartitionResponses[0];

    private sealed record Row(byte[]? Key = null, byte[]? Value = null, RecordHeader[]? Headers = null);
}
