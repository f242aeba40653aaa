using System.Text;
using System.Text.Json;
using Barnabas.Client.Outbox.Tests.Scenarios;
using Barnabas.Testing;
using Confluent.Kafka;
using Shop;

namespace Barnabas.Client.Outbox.EndToEnd.Tests;

/// <summary>The shop beside a service with Confluent.Kafka and the web defaults of System.Text.Json, which share no class.</summary>
public sealed class ShopInteropTests(PostgresServer server)
{
    [Fact]
    public async Task Each_reads_the_events_of_the_other()
    {
        await using KafkaCluster kafka = await KafkaCluster.StartAsync();
        await using var shop = await ShopApplication.CreateAsync(
        [
            "--Urls=http://127.0.0.1:0",
            $"--ConnectionStrings:kafka={kafka.BootstrapServers}",
            $"--ConnectionStrings:orders={server.NewDatabase()}",
            $"--ConnectionStrings:payments={server.NewDatabase()}",
        ]);
        await shop.StartAsync();
        var purchase = new Purchase(Guid.NewGuid(), "ein Bücherregal", 12.5m);

        using var producer = new ProducerBuilder<string, string>(new ProducerConfig { BootstrapServers = kafka.BootstrapServers }).Build();
        await producer.ProduceAsync("orders", new Message<string, string>
        {
            Key = "ada@example.org",
            Value = JsonSerializer.Serialize(purchase, JsonSerializerOptions.Web),
            Headers = [new Header("type", "OrderPlaced"u8.ToArray())],
        });
        await kafka.IdleAsync(OutboxFixture.Bound);
        await shop.StopAsync();

        var reading = new ConsumerConfig { BootstrapServers = kafka.BootstrapServers, GroupId = "audit", AutoOffsetReset = AutoOffsetReset.Earliest };
        using var consumer = new ConsumerBuilder<string, string>(reading).Build();
        consumer.Subscribe("payments");
        Message<string, string> payment = consumer.Consume(OutboxFixture.Bound).Message;
        Assert.Equal("PaymentReceived", Encoding.UTF8.GetString(payment.Headers.GetLastBytes("type")));
        Assert.Equal(purchase, JsonSerializer.Deserialize<Purchase>(payment.Value, JsonSerializerOptions.Web));
    }

    private sealed record Purchase(Guid OrderId, string Item, decimal Amount);
}
