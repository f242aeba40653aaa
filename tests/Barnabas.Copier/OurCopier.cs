using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing;

namespace Barnabas.Copier;

/// <summary>Copies a topic with our own client, each poll in a transaction with the offsets of what it has read.</summary>
internal sealed class OurCopier(CopyJob job)
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(200);

    public async Task RunAsync()
    {
        await using var producer = new KafkaProducer<byte[]?, byte[]>(new ProducerOptions { BootstrapServers = job.Bootstrap, TransactionalId = job.To, RequestTimeoutMs = CopyJob.RequestTimeoutMs });
        await producer.InitTransactionsAsync();
        await using var consumer = new KafkaConsumer<byte[]?, byte[]>(new ConsumerOptions
        {
            BootstrapServers = job.Bootstrap,
            GroupId = job.To,
            GroupInstanceId = job.To,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            MaxPollRecords = CopyJob.RecordsPerTransaction,
            EnableAutoCommit = false,
            IsolationLevel = IsolationLevel.ReadCommitted,
            RequestTimeoutMs = CopyJob.RequestTimeoutMs,
        });
        consumer.Subscribe([job.From]);
        while (true)
        {
            var read = await consumer.PollAsync(Moment);
            if (read.Count == 0)
            {
                continue;
            }

            try
            {
                await using var transaction = producer.BeginTransaction();
                foreach (var record in read)
                {
                    producer.Send(new(job.To, record.Partition, null, record.Key, record.Value));
                }

                await transaction.SendOffsetsAsync(read.NextOffsets, consumer.GroupMetadata);
                await transaction.CommitAsync();
            }
            catch (KafkaException failure) when (failure.IsFatal || failure is KafkaTimeoutException)
            {
                Console.Error.WriteLine(failure);
                return;
            }
            catch (KafkaException)
            {
                await GoBackAsync(consumer);
            }
        }
    }

    /// <summary>Reads again what the aborted transaction had read.</summary>
    private static async Task GoBackAsync(KafkaConsumer<byte[]?, byte[]> consumer)
    {
        var committed = await consumer.CommittedAsync(consumer.Assignment);
        foreach (TopicPartition partition in consumer.Assignment)
        {
            consumer.Seek(partition, committed.TryGetValue(partition, out var offset) ? offset.Offset : 0);
        }
    }
}
