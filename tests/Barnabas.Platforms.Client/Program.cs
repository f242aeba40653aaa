// Reads COUNT records of the topic FROM as a member of the group TO, and copies them to a topic TO-CODEC for each codec: first in a transaction that it
// aborts, then in one that also commits the group's offsets. One process does it all, because starting one under an emulator takes long.

using System.Globalization;
using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Protocol.Records;

if (args is not [var bootstrap, var from, var to, var count])
{
    Console.Error.WriteLine("Barnabas.Platforms.Client BOOTSTRAP FROM TO COUNT");
    return 2;
}

await using var consumer = new KafkaConsumer<string, string>(new ConsumerOptions
{
    BootstrapServers = bootstrap,
    GroupId = to,
    AutoOffsetReset = AutoOffsetReset.Earliest,
    EnableAutoCommit = false,
});
consumer.Subscribe([from]);
List<ConsumerRecord<string, string>> records = [];
while (records.Count < int.Parse(count, CultureInfo.InvariantCulture))
{
    records.AddRange(await consumer.PollAsync(TimeSpan.FromSeconds(1)));
}

var offsets = new Dictionary<TopicPartition, OffsetAndMetadata> { [records[^1].TopicPartition] = new(records[^1].Offset + 1) };
foreach (var codec in Enum.GetValues<CompressionCodec>())
{
    string topic = $"{to}-{codec}";
    await using var producer = new KafkaProducer<string, string>(
        new ProducerOptions { BootstrapServers = bootstrap, TransactionalId = topic, CompressionType = codec, LingerMs = 1000 });
    await producer.InitTransactionsAsync();
    await using (var aborted = producer.BeginTransaction())
    {
        producer.Send(new(topic, "aborted", new string('x', 1000)));
        await producer.FlushAsync();
        await aborted.AbortAsync();
    }

    await using var transaction = producer.BeginTransaction();
    foreach (var record in records)
    {
        producer.Send(new(topic, record.Key, record.Value));
    }

    await transaction.SendOffsetsAsync(offsets, consumer.GroupMetadata);
    await transaction.CommitAsync();
}

return 0;
