using Barnabas.Testing;
using Microsoft.AspNetCore.Mvc.Testing;
using NUnit.Framework;

namespace Shop.Tests;

public sealed class OrderEndpointTests
{
    [Test]
    public async Task Posted_order_is_billed()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync("orders");
        await using var factory = new WebApplicationFactory<Program>();
        using var http = factory
            .WithWebHostBuilder(host => host.UseSetting("Kafka:BootstrapServers", kafka.BootstrapServers))
            .CreateClient();

        (await http.PostAsync("/orders/alice?goods=book", null)).EnsureSuccessStatusCode();
        await kafka.ConsumedAsync("billing", "orders");

        Assert.That(await http.GetStringAsync("/bills"), Is.EqualTo("""["alice pays for a book"]"""));
    }
}
