using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Interop.Tests.Verification.Histories;

namespace Barnabas.Interop.Tests.Verification;

/// <summary>A session of our own client.</summary>
internal sealed class OurSession : ISession, IConsumerRebalanceListener
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(10);

    private readonly KafkaProducer<byte[]?, long> _producer;
    private readonly KafkaConsumer<byte[]?, long> _consumer;
    private List<Step> _steps = [];

    public OurSession(string bootstrap, Role role, IReadOnlyList<long> positions)
    {
        _producer = new(new ProducerOptions
        {
            BootstrapServers = bootstrap,
            TransactionalId = role.TransactionalId,
            TransactionTimeoutMs = Role.TimeoutMs,
            DeliveryTimeoutMs = Role.TimeoutMs,
            MaxBlockMs = Role.TimeoutMs,
            RequestTimeoutMs = Role.RequestTimeoutMs,
            LingerMs = 0,
        });
        _consumer = new(new ConsumerOptions
        {
            BootstrapServers = bootstrap,
            GroupId = role.Subscribes ? Role.Group : null,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            EnableAutoCommit = false,
            IsolationLevel = IsolationLevel.ReadCommitted,
            RequestTimeoutMs = Role.RequestTimeoutMs,
            SessionTimeoutMs = Role.SessionTimeoutMs,
            HeartbeatIntervalMs = Role.HeartbeatIntervalMs,
        });
        if (role.Subscribes)
        {
            _consumer.Subscribe([Role.Topic], this);
        }
        else
        {
            _consumer.Assign(Partitions);
            Array.ForEach(Partitions, partition => _consumer.Seek(partition, positions[partition.Partition]));
        }
    }

    public static TopicPartition[] Partitions { get; } = [.. Enumerable.Range(0, Role.Partitions).Select(static index => new TopicPartition(Role.Topic, index))];

    public void InitTransactions() => Await(_producer.InitTransactionsAsync());

    public void Begin() => _producer.BeginTransaction();

    public async Task<long> SendAsync(int partition, long value) => (await _producer.SendAsync(new(Role.Topic, partition, null, null, value))).Offset;

    public void Poll(List<Step> steps)
    {
        _steps = steps;
        var records = _consumer.PollAsync(Moment).AsTask().GetAwaiter().GetResult();
        steps.AddRange(records.Select(static record => new Step.Polled(record.Partition, record.Offset, record.Value)));
    }

    public void SendOffsets(IEnumerable<Step.Polled> last) => Await(_producer.SendOffsetsToTransactionAsync(
        last.ToDictionary(static record => Partitions[record.Partition], static record => new OffsetAndMetadata(record.Offset + 1)), _consumer.GroupMetadata));

    public void Commit() => Await(_producer.CommitTransactionAsync());

    public void Abort() => Await(_producer.AbortTransactionAsync());

    public void Dispose() => Await(Task.WhenAll(_producer.CloseAsync(TimeSpan.Zero), _consumer.CloseAsync(TimeSpan.FromSeconds(1))));

    public Task OnPartitionsAssignedAsync(IReadOnlyCollection<TopicPartition> partitions)
    {
        _steps.Add(new Step.Rebalanced());
        return Task.CompletedTask;
    }

    private static void Await(Task call) => call.GetAwaiter().GetResult();
}
