using Confluent.Kafka;

namespace Barnabas.Interop.Tests.Loads;

/// <summary>
/// librdkafka, by Confluent.Kafka. Its error handler hears of every broken connection, which needs no action: what counts is what it says of records and offsets.
/// </summary>
internal sealed class LibrdkafkaClient : ILoadClient
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(200);

    private readonly string _bootstrap;
    private readonly string _topic;
    private readonly SentRecords _records;
    private readonly bool _meetsApache;
    private readonly IProducer<Null, long> _producer;

    public LibrdkafkaClient(string bootstrap, string topic, SentRecords records, bool meetsApache)
    {
        _meetsApache = meetsApache;
        _bootstrap = bootstrap;
        _topic = topic;
        _records = records;
        ProducerConfig settings = new() { BootstrapServers = bootstrap, EnableIdempotence = true, Acks = Acks.All, SocketTimeoutMs = Load.RequestTimeoutMs };
        if (Storm.IsOn)
        {
            // What docs/operate/failover.md recommends for leaving a silent leader soon.
            (settings.SocketTimeoutMs, settings.TopicMetadataRefreshIntervalMs, settings.MetadataMaxAgeMs, settings.RetryBackoffMaxMs) = (1000, 500, 900_000, 200);
            settings.ReconnectBackoffMaxMs = 200;
        }

        settings.Debug = "eos";
        _producer = new ProducerBuilder<Null, long>(settings).SetErrorHandler(NoteFatal).SetLogHandler(NoteEpochBump).Build();
    }

    public void Send(int partition, long value) => _producer.Produce(new TopicPartition(_topic, partition), new() { Value = value }, report =>
    {
        if (report.Error.IsError)
        {
            _records.Failures.Add($"A record for {report.TopicPartition} is lost: {report.Error}");
        }

        // When leaders change, librdkafka may report a batch before an earlier one.
        _records.Acknowledge(report.Partition.Value, report.Offset.Value < 0 ? -1 : report.Offset.Value, value);
    });

    public Task FlushAsync() => Task.Run(() => _producer.Flush(CancellationToken.None));

    public ILoadMember Join(GroupProgress group)
    {
        ConsumerConfig settings = new()
        {
            BootstrapServers = _bootstrap,
            GroupId = group.Name,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            AutoCommitIntervalMs = 200,
            SocketTimeoutMs = Load.RequestTimeoutMs,
        };
        IConsumer<Null, long> consumer = new ConsumerBuilder<Null, long>(settings)
            .SetErrorHandler(NoteFatalOfMember).SetLogHandler(Ignore).SetOffsetsCommittedHandler((_, committed) => Note(group, committed)).Build();
        consumer.Subscribe(_topic);
        return new Member(consumer, group);
    }

    public ValueTask DisposeAsync()
    {
        _producer.Dispose();
        return ValueTask.CompletedTask;
    }

    private void NoteFatal(object client, Error error)
    {
        if (error.IsFatal || error.Code == ErrorCode.Local_AllBrokersDown)
        {
            _records.Failures.Add($"librdkafka: {error}");
        }
    }

    /// <summary>
    /// A new consumer begins to connect while it still adds its bootstrap servers. If the first of them is down, about one
    /// consumer in 400 reports "1/1 brokers are down" before it has reached any broker.
    /// </summary>
    private void NoteFatalOfMember(IConsumer<Null, long> consumer, Error error)
    {
        if (error.IsFatal || consumer.Assignment.Count > 0)
        {
            NoteFatal(consumer, error);
        }
    }

    /// <summary>Also a commit that the coordinator could not take just then, which the next automatic one makes up for, is reported here.</summary>
    private void Note(GroupProgress group, CommittedOffsets committed)
    {
        if (committed.Error.IsError)
        {
            _records.Failures.AddRepeated($"A commit of {group.Name} failed: {committed.Error}");
            return;
        }

        foreach (TopicPartitionOffsetError one in committed.Offsets)
        {
            group.Commit(one.Partition.Value, one.Offset.Value);
        }
    }

    /// <summary>
    /// librdkafka sends its unacknowledged records again in a new epoch, where no broker can recognize them (its issue 4953).
    /// A new leader of Apache Kafka can cause that. Ours must not.
    /// </summary>
    private void NoteEpochBump(object client, LogMessage message)
    {
        if (message.Message.Contains("epoch bump", StringComparison.Ordinal))
        {
            _records.Failures.AddClue($"librdkafka may have doubled records itself: {message.Message}");
            _records.MayRepeat = _meetsApache;
        }
    }

    private static void Ignore(object client, LogMessage message)
    {
    }

    private sealed class Member(IConsumer<Null, long> consumer, GroupProgress group) : ILoadMember
    {
        public Task ReadAsync()
        {
            for (ConsumeResult<Null, long>? read = consumer.Consume(Moment); read is not null; read = consumer.Consume(TimeSpan.Zero))
            {
                group.Read(read.Partition.Value, read.Offset.Value, read.Message.Value);
            }

            return Task.CompletedTask;
        }

        public ValueTask DisposeAsync()
        {
            consumer.Close();
            consumer.Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
