using Barnabas.Broker.Tests.Embedding;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;

namespace Barnabas.Broker.Tests.Transactions;

/// <summary>The requests of a transactional producer in one epoch, in any version.</summary>
internal sealed record WireProducer(EmbeddedBroker Broker, long ProducerId, short Epoch)
{
    public const string Id = "payments";
    public const string Topic = "t";

    /// <summary>Starts a broker with the topic, which has two partitions.</summary>
    public static async Task<EmbeddedBroker> StartBrokerAsync(params (string Key, string Value)[] settings)
    {
        var broker = await EmbeddedBroker.StartAsync([("transaction.state.log.num.partitions", "1"), ("offsets.topic.num.partitions", "1"), .. settings]);
        await broker.CreateTopicAsync(Topic, 2);
        await broker.CallAsync(new FindCoordinatorRequest { Key = Id, KeyType = 1 }, 3);
        return broker;
    }

    public static async Task<WireProducer> StartAsync(EmbeddedBroker broker, int timeoutMs = 600_000)
    {
        InitProducerIdResponse started = new();
        await Wait.UntilAsync(async () =>
        {
            started = await broker.CallAsync(new InitProducerIdRequest { TransactionalId = Id, TransactionTimeoutMs = timeoutMs }, 5);
            return started.ErrorCode == ErrorCode.None;
        });
        return new(broker, started.ProducerId, started.ProducerEpoch);
    }

    public async Task<ErrorCode> ContinueAsync(short version, int timeoutMs = 1000) =>
        (await Broker.CallAsync(new InitProducerIdRequest { TransactionalId = Id, TransactionTimeoutMs = timeoutMs, ProducerId = ProducerId, ProducerEpoch = Epoch }, version)).ErrorCode;

    /// <summary>Adds partition 0, from version 4 on as another broker does.</summary>
    public async Task<ErrorCode> AddAsync(short version, string topic = Topic)
    {
        List<AddPartitionsToTxnRequest.AddPartitionsToTxnTopic> topics = [new() { Name = topic, Partitions = [0] }];
        AddPartitionsToTxnRequest request = version < 4
            ? new() { V3AndBelowTransactionalId = Id, V3AndBelowProducerId = ProducerId, V3AndBelowProducerEpoch = Epoch, V3AndBelowTopics = topics }
            : new() { Transactions = [new() { TransactionalId = Id, ProducerId = ProducerId, ProducerEpoch = Epoch, Topics = topics }] };
        var response = await Broker.CallAsync(request, version);
        return (version < 4 ? response.ResultsByTopicV3AndBelow : response.ResultsByTransaction[0].TopicResults)[0].ResultsByPartition[0].PartitionErrorCode;
    }

    public async Task<ErrorCode> AddOffsetsAsync(short version) =>
        (await Broker.CallAsync(new AddOffsetsToTxnRequest { TransactionalId = Id, ProducerId = ProducerId, ProducerEpoch = Epoch, GroupId = Id }, version)).ErrorCode;

    public ProduceRequest Produce(int partition = 0, int sequence = 0, long? timestamp = null)
    {
        var batch = new RecordBatchOptions { ProducerId = ProducerId, ProducerEpoch = Epoch, BaseSequence = sequence, IsTransactional = true };
        var request = EmbeddedBroker.ProduceRequestOf(Topic, timestamp ?? Broker.Time.GetUtcNow().ToUnixTimeMilliseconds(), batch, "value");
        request.TransactionalId = Id;
        request.TopicData[0].PartitionData[0].Index = partition;
        return request;
    }

    public async Task<ErrorCode> SendAsync(short version, int sequence = 0) => (await Broker.CallAsync(Produce(0, sequence), version)).Responses[0].PartitionResponses[0].ErrorCode;

    /// <summary>Commits offsets of partition 0.</summary>
    public async Task<ErrorCode> SendOffsetsAsync(short version, string group, params long[] offsets)
    {
        var request = new TxnOffsetCommitRequest
        {
            TransactionalId = Id,
            GroupId = group,
            ProducerId = ProducerId,
            ProducerEpoch = Epoch,
            Topics = [new() { Name = Topic, Partitions = [.. offsets.Select(static offset => new TxnOffsetCommitRequest.TxnOffsetCommitRequestPartition { CommittedOffset = offset })] }],
        };
        request.Topics[0].TopicId = Broker.Broker.Image.Topics.Find(Topic)!.Id;
        return (await Broker.CallAsync(request, version)).Topics[0].Partitions[0].ErrorCode;
    }

    public async Task<ErrorCode> CommitAsync(short version) =>
        (await Broker.CallAsync(new EndTxnRequest { TransactionalId = Id, ProducerId = ProducerId, ProducerEpoch = Epoch, Committed = true }, version)).ErrorCode;
}
