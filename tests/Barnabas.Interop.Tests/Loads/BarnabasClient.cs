using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Microsoft.Extensions.Logging;

namespace Barnabas.Interop.Tests.Loads;

/// <summary>Our own client, in this process. A group with the name of a protocol uses that protocol.</summary>
internal sealed class BarnabasClient(string bootstrap, string topic, SentRecords records) : ILoadClient
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(200);

    private readonly KafkaProducer<string?, long> _producer = new(new()
    {
        BootstrapServers = bootstrap,
        Logging = new LogLines { Lowest = LogLevel.Error, OnLine = line => records.Failures.Add($"Logged: {line}") },
        RequestTimeoutMs = Load.RequestTimeoutMs,
    });

    public void Send(int partition, long value) => _producer.Send(new(topic, partition, null, null, value), (written, error) =>
    {
        if (error is not null)
        {
            records.Failures.Add($"A record for {written.TopicPartition} is lost: {error}");
        }

        records.Acknowledge(written.Partition, written.Offset);
    });

    public Task FlushAsync() => _producer.FlushAsync();

    public ILoadMember Join(GroupProgress group)
    {
        KafkaConsumer<string?, long> consumer = new(new()
        {
            BootstrapServers = bootstrap,
            Logging = new LogLines { Lowest = LogLevel.Error, OnLine = line => records.Failures.Add($"Logged: {line}") },
            RequestTimeoutMs = Load.RequestTimeoutMs,
            GroupId = group.Name,
            GroupProtocol = Enum.TryParse(group.Name, out GroupProtocol protocol) ? protocol : GroupProtocol.Auto,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            EnableAutoCommit = false,
        });
        consumer.Subscribe([topic]);
        return new Member(consumer, group);
    }

    public ValueTask DisposeAsync() => _producer.DisposeAsync();

    private sealed class Member(KafkaConsumer<string?, long> consumer, GroupProgress group) : ILoadMember
    {
        public async Task ReadAsync()
        {
            ConsumerRecords<string?, long> records = await consumer.PollAsync(Moment);
            if (records.Count == 0)
            {
                return;
            }

            foreach (ConsumerRecord<string?, long> record in records)
            {
                group.Read(record.Partition, record.Offset, record.Value);
            }

            await consumer.CommitAsync(records.NextOffsets);
            foreach ((TopicPartition partition, OffsetAndMetadata next) in records.NextOffsets)
            {
                group.Commit(partition.Partition, next.Offset);
            }
        }

        public ValueTask DisposeAsync() => consumer.DisposeAsync();
    }
}
