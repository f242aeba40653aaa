using Barnabas.Testing;
using Microsoft.AspNetCore.Mvc.Testing;
using NUnit.Framework;

namespace Shop.Tests;

public sealed class OrderEndpointTests
{
    [Test]
    public async Task Posted_order_reaches_the_topic()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync("orders");
        await using var factory = new WebApplicationFactory<Program>();
        using var http = factory.WithWebHostBuilder(host => host.UseSetting("Kafka:bootstrap.servers", kafka.BootstrapServers)).CreateClient();

        (await http.PostAsync("/orders/alice?goods=book", null)).EnsureSuccessStatusCode();

        await using var consumer = kafka.CreateConsumer<string, string>();
        consumer.Assign([new("orders", 0)]);
        var order = (await consumer.PollAsync(TimeSpan.FromSeconds(30)))[0];
        Assert.That((order.Key, order.Value), Is.EqualTo(("alice", "book")));
    }
}
