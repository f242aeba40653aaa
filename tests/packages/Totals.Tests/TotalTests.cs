using Barnabas.Testing;
using Microsoft.AspNetCore.Mvc.Testing;
using NUnit.Framework;

namespace Totals.Tests;

public sealed class TotalTests
{
    [Test]
    public async Task Aborted_payment_counts_once()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await using var factory = new WebApplicationFactory<Program>();
        using var http = factory
            .WithWebHostBuilder(host => host.UseSetting("Kafka:BootstrapServers", kafka.BootstrapServers))
            .CreateClient();
        await using var shop = kafka.CreateProducer<string, string>();

        Task aborted = kafka.AbortNextTransactionAsync("totals");
        await shop.SendAsync(new("payments", "bakery", """{"Cents":250}"""));
        await shop.SendAsync(new("payments", "bakery", """{"Cents":400}"""));
        await aborted;
        await kafka.IdleAsync();

        await kafka.UntilAsync(
            async stop => await http.GetStringAsync("/totals/bakery", stop) == """{"count":2,"cents":650}""",
            "the bakery has two payments");
    }
}
