using Barnabas.Testing;
using Confluent.Kafka;

static class WithConfluent
{
    public static async Task<string> SendAndReadAsync()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync("orders");

        using var producer = new ProducerBuilder<string, string>(kafka.ClientProperties()).Build();
        await producer.ProduceAsync("orders", new() { Key = "alice", Value = "a book" });

        var config = new ConsumerConfig(kafka.ClientProperties()) { GroupId = "billing", AutoOffsetReset = AutoOffsetReset.Earliest };
        using var consumer = new ConsumerBuilder<string, string>(config).Build();
        consumer.Subscribe("orders");
        return consumer.Consume(TimeSpan.FromSeconds(60)).Message.Value;   // a book
    }
}
