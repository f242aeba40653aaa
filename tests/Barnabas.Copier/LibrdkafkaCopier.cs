using Confluent.Kafka;

namespace Barnabas.Copier;

/// <summary>Copies a topic with librdkafka, which announces its partitions to the coordinator and keeps its epoch, as all clients did before Kafka 4.0.</summary>
internal sealed class LibrdkafkaCopier(CopyJob job)
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    public void Run()
    {
        using IProducer<byte[]?, byte[]> producer = new ProducerBuilder<byte[]?, byte[]>(
            new ProducerConfig { BootstrapServers = job.Bootstrap, TransactionalId = job.To, SocketTimeoutMs = CopyJob.RequestTimeoutMs }).SetLogHandler(Ignore).Build();
        producer.InitTransactions(Patience);
        using IConsumer<byte[]?, byte[]> consumer = new ConsumerBuilder<byte[]?, byte[]>(new ConsumerConfig
        {
            BootstrapServers = job.Bootstrap,
            GroupId = job.To,
            GroupInstanceId = job.To,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            EnableAutoCommit = false,
            IsolationLevel = IsolationLevel.ReadCommitted,
            SocketTimeoutMs = CopyJob.RequestTimeoutMs,
            SessionTimeoutMs = 6000,
        }).SetLogHandler(Ignore).Build();
        consumer.Subscribe(job.From);
        while (true)
        {
            Dictionary<TopicPartition, Offset> next = [];
            int count = 0;
            try
            {
                for (var read = consumer.Consume(Moment); read is not null; read = count < CopyJob.RecordsPerTransaction ? consumer.Consume(TimeSpan.Zero) : null)
                {
                    if (count++ == 0)
                    {
                        producer.BeginTransaction();
                    }

                    producer.Produce(new TopicPartition(job.To, read.Partition), new() { Key = read.Message.Key, Value = read.Message.Value });
                    next[read.TopicPartition] = read.Offset + 1;
                }

                if (count > 0)
                {
                    SendOffsets(producer, next, consumer.ConsumerGroupMetadata);
                    Commit(producer);
                }
            }
            catch (KafkaTxnRequiresAbortException)
            {
                producer.AbortTransaction(Patience);
                foreach (var offset in consumer.Committed(consumer.Assignment, Patience))
                {
                    consumer.Seek(new(offset.TopicPartition, offset.Offset == Offset.Unset ? Offset.Beginning : offset.Offset));
                }
            }
            catch (KafkaException failure)
            {
                Console.Error.WriteLine(failure);
                return;
            }
        }
    }

    /// <summary>librdkafka can overrun the time limit of this call after the group's coordinator has died, so the process then ends and is started again.</summary>
    private static void SendOffsets(IProducer<byte[]?, byte[]> producer, Dictionary<TopicPartition, Offset> offsets, IConsumerGroupMetadata group)
    {
        using var watchdog = new Timer(GiveUp, null, Patience / 2, Timeout.InfiniteTimeSpan);
        producer.SendOffsetsToTransaction(offsets.Select(static offset => new TopicPartitionOffset(offset.Key, offset.Value)), group, Patience / 3);

        static void GiveUp(object? state)
        {
            Console.Error.WriteLine("SendOffsetsToTransaction has overrun its time limit.");
            Environment.Exit(1);
        }
    }

    private static void Commit(IProducer<byte[]?, byte[]> producer)
    {
        while (true)
        {
            try
            {
                producer.CommitTransaction(Patience);
                return;
            }
            catch (KafkaRetriableException)
            {
                // The outcome is open, and the same call finds it out.
            }
        }
    }

    private static void Ignore(object client, LogMessage message)
    {
    }
}
