using System.Diagnostics;
using Barnabas.Client.Outbox;
using Barnabas.Client.Records;
using Barnabas.OutboxLoad;
using Barnabas.Testing;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

// How fast a relay drains a backlog from SQLite into an embedded broker, without and with one refused record in 500.
const int Records = 20_000;
const int Rounds = 5;

await using var kafka = await KafkaCluster.StartAsync();
if (args is ["inbox", var connection])
{
    await InboxLoad.RunAsync(kafka, connection);
    return;
}

await kafka.CreateTopicAsync("orders", 3, ("cleanup.policy", "compact"));
await RateAsync(refuses: true);
List<double> plain = [];
List<double> refusing = [];
for (int round = 0; round < Rounds; round++)
{
    plain.Add(await RateAsync(refuses: false));
    refusing.Add(await RateAsync(refuses: true));
    Console.WriteLine($"{plain[^1]:0} records/s, with refusals {refusing[^1]:0}");
}

Console.WriteLine($"median {Median(plain):0} records/s, with refusals {Median(refusing):0}, ratio {Median(refusing) / Median(plain):0.00}");

static double Median(List<double> rates) => rates.Order().ElementAt(rates.Count / 2);

async Task<double> RateAsync(bool refuses)
{
    DirectoryInfo directory = Directory.CreateTempSubdirectory("barnabas-outbox-");
    try
    {
        await using var database = new ShopDb(directory.FullName);
        await FillAsync(database, refuses);
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddScoped(_ => new ShopDb(directory.FullName)).AddKafkaOutboxRelay<ShopDb>(
            new OutboxRelayOptions { Producer = options => options with { BootstrapServers = kafka.BootstrapServers } });
        using IHost host = builder.Build();
        await host.StartAsync();
        var watch = Stopwatch.StartNew();
        while (await database.Database.SqlQueryRaw<long>("SELECT id AS Value FROM kafka_outbox WHERE error_code = 0").AnyAsync())
        {
            await Task.Delay(20);
        }

        watch.Stop();
        await host.StopAsync();
        return Records / watch.Elapsed.TotalSeconds;
    }
    finally
    {
        directory.Delete(recursive: true);
    }
}

static async Task FillAsync(ShopDb database, bool refuses)
{
    var outbox = new KafkaOutbox<string?, string>();
    await database.Database.EnsureCreatedAsync();
    foreach (int[] save in Enumerable.Range(0, Records).Chunk(100))
    {
        foreach (int i in save)
        {
            string? key = refuses && i % 500 == 250 ? null : $"{i}";
            await outbox.AddAsync(database, new ProducerRecord<string?, string>("orders", key, new string('x', 200)));
        }

        await database.SaveChangesAsync();
        database.ChangeTracker.Clear();
    }
}

internal sealed class ShopDb(string directory) : DbContext
{
    protected override void OnConfiguring(DbContextOptionsBuilder optionsBuilder) =>
        optionsBuilder.UseSqlite($"Data Source={Path.Combine(directory, "shop.db")};Pooling=False");

    protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddKafkaOutbox();
}
