using System.Text.Json;
using Barnabas.Client.Records;

[assembly: AssemblyFixture(typeof(Barnabas.WebConsole.Tests.Fixtures.Shop))]
[assembly: CollectionBehavior(CollectionBehavior.CollectionPerAssembly)]

namespace Barnabas.WebConsole.Tests.Fixtures;

/// <summary>A broker with the topics and groups of a shop, shared by all tests.</summary>
public sealed class Shop : IAsyncLifetime
{
    /// <summary>The time of order 0. Each of the 600 orders is a second after the last, in the next of three partitions.</summary>
    public const long Opening = 1_760_000_000_000;

    private static readonly string[] Countries = ["DE", "FR", "JP", "US"];

    internal Site Site { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Site = await Site.StartAsync(new() { Configuration = new Dictionary<string, string> { ["log.cleaner.backoff.ms"] = "250" } });
        await Site.FillAsync("shop.orders", 3, 600, Order);
        await Site.FillAsync("shop.payments", 2, 410, Order);
        await Site.FillAsync("shop.page-views", 6, 4830, Order);
        await Site.FillAsync("shop.refunds", 1, 12, Order);
        await Site.FillAsync("shop.stock", 2, 96, Order);
        await Site.CommitAsync("billing", "shop.orders", 200, 180, 150);
        await Site.CommitAsync("ledger", "shop.payments", 205, 205);
        await Site.CommitAsync("analytics", "shop.page-views", 500, 610, 580, 700, 420, 640);
    }

    public ValueTask DisposeAsync() => Site.DisposeAsync();

    internal static ProducerRecord<string?, string> Order(int id)
    {
        var order = new { id, total = (id * 37 % 200) + 0.5, customer = new { country = Countries[id % 4] }, items = new[] { new { sku = "gift box" }, new { sku = $"A{id}" } } };
        return new("", null, Opening + (id * 1000), $"order-{id}", JsonSerializer.Serialize(order), new Headers().Add("source", id % 100 == 0 ? "phone" : "web"));
    }
}
