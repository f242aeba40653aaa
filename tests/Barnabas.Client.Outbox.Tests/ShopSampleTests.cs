using System.Net;
using Barnabas.Client.Consuming;
using Barnabas.Client.Outbox.Tests.Scenarios;
using Barnabas.Client.Records;
using Barnabas.Testing;
using Microsoft.AspNetCore.Builder;
using Shop;
using Shop.Orders;

namespace Barnabas.Client.Outbox.Tests;

/// <summary>The shop in <c>samples/</c> does what its README says.</summary>
public sealed class ShopSampleTests
{
    [Fact]
    public async Task Orders_are_paid_and_mailed_despite_an_outage_failures_and_a_duplicate()
    {
        using var data = new TemporaryDirectory();
        await using KafkaCluster kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { InMemoryDisk = true });
        await using WebApplication shop = await ShopApplication.CreateAsync(
        [
            "--Urls=http://127.0.0.1:0",
            "--Logging:LogLevel:Default=None",
            "--Logging:LogLevel:Shop=None",
            "--Logging:LogLevel:Microsoft.Hosting.Lifetime=None",
            $"--ConnectionStrings:kafka={kafka.BootstrapServers}",
            $"--ConnectionStrings:orders=Data Source={data.Path}/orders.db;Pooling=False",
            $"--ConnectionStrings:payments=Data Source={data.Path}/payments.db;Pooling=False",
        ]);
        await shop.StartAsync();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new(shop.Urls.Single()) };

        kafka.Pause();
        Assert.Equal(HttpStatusCode.BadRequest, await OrderAsync("ada@example.org", "nothing", 0));
        Assert.Equal(HttpStatusCode.Accepted, await OrderAsync("ada@example.org", "a book", 13));
        await OrderAsync("ada@example.org", "a piano", 5000);
        await OrderAsync("bob@busy.example", "a pen", 2);
        await OrderAsync("nobody", "a hat", 30);
        kafka.Resume();

        await kafka.IdleAsync(OutboxFixture.Bound);
        Assert.Equal(
            [
                "ada@example.org: Thank you for paying 13 for a book.",
                "ada@example.org: Your payment for a piano was declined.",
                "bob@busy.example: Thank you for paying 2 for a pen.",
            ],
            (await MailsAsync()).OrderBy(static mail => mail[0]));
        Assert.Equal("a piano", Assert.Single(await OrdersAsync(), static order => order.Status == OrderStatus.Declined).Item);
        var retries = new TopicPartition("payments.mail.retry-1", 0);
        Assert.Equal(1, (await kafka.Admin.ListConsumerGroupOffsetsAsync("mail"))[retries].Value?.Offset);
        var dead = await FirstAsync("payments.mail.dead-letter");
        Assert.Equal(("nobody", "System.FormatException"), (dead.Key, dead.Headers.GetText("barnabas-exception-type")));

        // A relay's duplicate is neither charged nor mailed again.
        var first = await FirstAsync("orders");
        await using var producer = kafka.CreateProducer<string, string>();
        await producer.SendAsync(new("orders", first.Key, first.Value) { Headers = new Headers(first.Headers) });
        await kafka.IdleAsync(OutboxFixture.Bound);
        Assert.Equal(3, (await MailsAsync()).Length);
        Assert.Equal([0, 2, 13, 30], (await OrdersAsync()).Select(static order => order.Paid).Order());
        await Poll.UntilAsync("the shop is healthy", OutboxFixture.Bound, async () => await http.GetStringAsync("/health") == "Healthy");
        await shop.StopAsync();

        async Task<HttpStatusCode> OrderAsync(string customer, string item, decimal amount) =>
            (await http.PostAsJsonAsync("/orders", new { customer, item, amount })).StatusCode;

        async Task<string[]> MailsAsync() => (await http.GetFromJsonAsync<string[]>("/mails"))!;

        async Task<Shop.Orders.Order[]> OrdersAsync() => (await http.GetFromJsonAsync<Shop.Orders.Order[]>("/orders"))!;

        async Task<ConsumerRecord<string, string>> FirstAsync(string topic)
        {
            await using var consumer = kafka.CreateConsumer<string, string>($"first-of-{topic}");
            consumer.Subscribe([topic]);
            return (await consumer.PollAsync(OutboxFixture.Bound))[0];
        }
    }
}
