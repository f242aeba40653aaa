using Barnabas.Testing;
using Streamiz.Kafka.Net;
using Streamiz.Kafka.Net.SerDes;

static class WithStreamiz
{
    public static async Task<string> TransformAsync()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync("orders");
        await kafka.CreateTopicAsync("labels");
        await using var producer = kafka.CreateProducer<string, string>();
        await producer.SendAsync(new("orders", "alice", "a pen"));

        var topology = new StreamBuilder();
        topology.Stream<string, string>("orders").MapValues((goods, _) => goods.ToUpperInvariant()).To("labels");
        var config = new StreamConfig<StringSerDes, StringSerDes>
        {
            ApplicationId = "labeller",
            BootstrapServers = kafka.BootstrapServers,
            AutoOffsetReset = Confluent.Kafka.AutoOffsetReset.Earliest,
        };
        using var stream = new KafkaStream(topology.Build(), config);
        await stream.StartAsync();

        await using var reader = kafka.CreateConsumer<string, string>("printer");
        reader.Subscribe(["labels"]);
        return (await reader.PollAsync(TimeSpan.FromSeconds(60)))[0].Value;   // A PEN
    }
}
