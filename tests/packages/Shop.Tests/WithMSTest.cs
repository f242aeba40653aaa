using Barnabas.Testing;
using Microsoft.VisualStudio.TestTools.UnitTesting;

namespace Shop.Tests.WithMSTest;

[TestClass]
public static class Shared
{
    public static KafkaCluster Kafka { get; private set; } = null!;

    [AssemblyInitialize]
    public static async Task StartAsync(TestContext _) => Kafka = await KafkaCluster.StartAsync();

    [AssemblyCleanup]
    public static async Task StopAsync() => await Kafka.DisposeAsync();
}

[TestClass]
public sealed class OrderTests
{
    [TestMethod]
    public async Task First_order_has_offset_zero()
    {
        await Shared.Kafka.CreateTopicAsync("orders");
        await using var producer = Shared.Kafka.CreateProducer<string, string>();
        var written = await producer.SendAsync(new("orders", "alice", "a book"));
        Assert.AreEqual(0, written.Offset);
    }
}
