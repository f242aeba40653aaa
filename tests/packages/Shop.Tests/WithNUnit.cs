using Barnabas.Testing;
using NUnit.Framework;

namespace Shop.Tests.WithNUnit;

[SetUpFixture]
public sealed class Shared
{
    public static KafkaCluster Kafka { get; private set; } = null!;

    [OneTimeSetUp]
    public async Task StartAsync() => Kafka = await KafkaCluster.StartAsync();

    [OneTimeTearDown]
    public async Task StopAsync() => await Kafka.DisposeAsync();
}

public sealed class OrderTests
{
    [Test]
    public async Task First_order_has_offset_zero()
    {
        await Shared.Kafka.CreateTopicAsync("orders");
        await using var producer = Shared.Kafka.CreateProducer<string, string>();
        var written = await producer.SendAsync(new("orders", "alice", "a book"));
        Assert.That(written.Offset, Is.Zero);
    }
}
