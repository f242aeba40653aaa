using Barnabas.Interop.Tests.Verification.Histories;
using Confluent.Kafka;

namespace Barnabas.Interop.Tests.Verification;

/// <summary>A session of librdkafka.</summary>
internal sealed class LibrdkafkaSession : ISession
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(Role.TimeoutMs);

    private readonly IProducer<byte[]?, long> _producer;
    private readonly IConsumer<byte[]?, long> _consumer;
    private List<Step> _steps = [];
    private bool _hangs;

    public LibrdkafkaSession(string bootstrap, Role role, IReadOnlyList<long> positions, Recorder recorder)
    {
        void Log(object client, LogMessage line) => recorder.Note($"{role.Name} {line.Name}: {line.Message}");

        _producer = new ProducerBuilder<byte[]?, long>(new ProducerConfig
        {
            BootstrapServers = bootstrap,
            EnableIdempotence = true,
            TransactionalId = role.TransactionalId,
            TransactionTimeoutMs = Role.TimeoutMs,
            MessageTimeoutMs = Role.TimeoutMs,
            SocketTimeoutMs = Role.RequestTimeoutMs,
            ReconnectBackoffMaxMs = 1000,
            LingerMs = 0,
        }).SetLogHandler(Log).Build();
        _consumer = new ConsumerBuilder<byte[]?, long>(new ConsumerConfig
        {
            BootstrapServers = bootstrap,
            GroupId = role.Subscribes ? Role.Group : role.Name,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            EnableAutoCommit = false,
            IsolationLevel = IsolationLevel.ReadCommitted,
            SocketTimeoutMs = Role.RequestTimeoutMs,
            ReconnectBackoffMaxMs = 1000,
            SessionTimeoutMs = Role.SessionTimeoutMs,
            HeartbeatIntervalMs = Role.HeartbeatIntervalMs,
        }).SetLogHandler(Log).SetPartitionsAssignedHandler((_, _) => _steps.Add(new Step.Rebalanced())).Build();
        if (role.Subscribes)
        {
            _consumer.Subscribe(Role.Topic);
        }
        else
        {
            _consumer.Assign(positions.Select(static (offset, partition) => new TopicPartitionOffset(Role.Topic, partition, offset)));
        }
    }

    public void InitTransactions() => _producer.InitTransactions(Patience);

    public void Begin() => _producer.BeginTransaction();

    public async Task<long> SendAsync(int partition, long value) => (await _producer.ProduceAsync(new TopicPartition(Role.Topic, partition), new() { Value = value })).Offset;

    public void Poll(List<Step> steps)
    {
        _steps = steps;
        for (var read = _consumer.Consume(Moment); read is not null; read = _consumer.Consume(TimeSpan.Zero))
        {
            steps.Add(new Step.Polled(read.Partition, read.Offset, read.Message.Value));
        }
    }

    /// <summary>This call can ignore its time-out and block for ever after the group's coordinator has died (librdkafka's issues 5456 and 5511).</summary>
    public void SendOffsets(IEnumerable<Step.Polled> last)
    {
        var group = _consumer.ConsumerGroupMetadata;
        var offsets = last.Select(static record => new TopicPartitionOffset(Role.Topic, record.Partition, record.Offset + 1));
        Task call = Task.Factory.StartNew(() => _producer.SendOffsetsToTransaction(offsets, group, Patience), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        _hangs = Task.WaitAny([call], Patience) < 0;
        ThrowIfHanging();
        call.GetAwaiter().GetResult();
    }

    public void Commit() => _producer.CommitTransaction(Patience);

    public void Abort()
    {
        ThrowIfHanging();
        _producer.AbortTransaction(Patience);
    }

    /// <summary>A producer that hangs is left to its thread, which would otherwise use freed memory.</summary>
    public void Dispose()
    {
        if (!_hangs)
        {
            _producer.Dispose();
        }

        _consumer.Dispose();
    }

    private void ThrowIfHanging()
    {
        if (_hangs)
        {
            throw new KafkaException(new Error(ErrorCode.Local_TimedOut, "SendOffsetsToTransaction hangs"));
        }
    }
}
