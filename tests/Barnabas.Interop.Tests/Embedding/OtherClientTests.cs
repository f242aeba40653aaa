using Barnabas.Testing;

namespace Barnabas.Interop.Tests.Embedding;

/// <summary>Clients that know nothing of Barnabas use a cluster in a test's process.</summary>
public sealed class OtherClientTests
{
    private const string Confluent = """
        import sys
        from confluent_kafka import Consumer, Producer
        producer = Producer({'bootstrap.servers': sys.argv[1]})
        for i in range(3):
            producer.produce('orders', key=str(i), value='from python %d' % i)
        assert producer.flush(20) == 0
        consumer = Consumer({'bootstrap.servers': sys.argv[1], 'group.id': 'python', 'auto.offset.reset': 'earliest', 'session.timeout.ms': 6000})
        consumer.subscribe(['orders'])
        for i in range(3):
            message = consumer.poll(20)
            assert message is not None and message.error() is None, message
            print(message.offset(), message.value().decode())
        consumer.close()
        """;

    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Kcat_writes_and_our_client_reads_and_the_other_way_round()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync("orders");
        (await Tool.KcatAsync(kafka.BootstrapServers, "-q -P -t orders", "first\nsecond\n")).Succeeded();

        await using var consumer = kafka.CreateConsumer<string?, string>();
        consumer.Assign([new("orders", 0)]);
        List<string> read = [];
        using var bound = new CancellationTokenSource(Bound);
        while (read.Count < 2)
        {
            read.AddRange((await consumer.PollAsync(Bound, bound.Token)).Select(static record => record.Value));
        }

        Assert.Equal(["first", "second"], read);

        await using var producer = kafka.CreateProducer<string, string>();
        await producer.SendAsync(new("orders", "key", "third"));
        ToolResult all = await Tool.KcatAsync(kafka.BootstrapServers, "-q -C -t orders -o beginning -e", null, "-f", "%o %s\\n");
        Assert.Equal("0 first\n1 second\n2 third\n", all.Succeeded().Out);
    }

    [Fact]
    public async Task Confluents_client_for_python_produces_and_consumes_in_a_group()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync("orders");
        Tool.RequirePython("confluent_kafka");

        ToolResult result = await Tool.RunAsync("/usr/bin/python3", ["-c", Confluent, kafka.BootstrapServers]);

        Assert.Equal("0 from python 0\n1 from python 1\n2 from python 2\n", result.Succeeded().Out);
        Assert.Equal(3, (await kafka.ConsumedAsync("python", "orders")).Values.Sum());
    }
}
