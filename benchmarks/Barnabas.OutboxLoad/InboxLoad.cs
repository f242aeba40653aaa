using System.Diagnostics;
using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Testing;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Barnabas.OutboxLoad;

/// <summary>The rate of a handler that writes one row, without and with the inbox, in an empty database of PostgreSQL or SQLite.</summary>
internal static class InboxLoad
{
    private const int Records = 3000;
    private const int WarmUpRounds = 2;
    private const int Rounds = 5;

    public static async Task RunAsync(KafkaCluster kafka, string connection)
    {
        await using var producer = kafka.CreateProducer<string, string>();
        await Task.WhenAll(Enumerable.Range(0, Records).Select(async number => await producer.SendAsync(new("orders", $"{number}", new string('x', 200)))));
        var options = new DbContextOptionsBuilder<BillingDb>();
        options = connection.Contains("Host=") ? options.UseNpgsql(connection) : options.UseSqlite(connection);
        await using var database = new BillingDb(options.Options);
        await database.Database.EnsureCreatedAsync();

        List<double> ratios = [];
        for (int round = 0; round < WarmUpRounds + Rounds; round++)
        {
            double plain = await RateAsync(kafka, options.Options, hasInbox: false);
            double once = await RateAsync(kafka, options.Options, hasInbox: true);
            ratios.Add(once / plain);
            Console.WriteLine($"{plain:0} records/s, with the inbox {once:0}");
        }

        Console.WriteLine($"median ratio {ratios.Skip(WarmUpRounds).Order().ElementAt(Rounds / 2):0.00}");
    }

    private static async Task<double> RateAsync(KafkaCluster kafka, DbContextOptions<BillingDb> database, bool hasInbox)
    {
        var watch = new Stopwatch();
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        string group = $"{Guid.NewGuid()}";
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        var service = builder.Services.AddScoped(_ => new BillingDb(database)).AddKafkaConsumerService<string, string>(
            new ConsumerServiceOptions { Topics = ["orders"] },
            options => options with { BootstrapServers = kafka.BootstrapServers, GroupId = group, AutoOffsetReset = AutoOffsetReset.Earliest });
        (hasInbox ? service.UseInbox(typeof(BillingDb)) : service).Handle((record, scope, cancellation) =>
        {
            watch.Start();
            if (record.Offset == Records - 1)
            {
                watch.Stop();
                done.SetResult();
            }

            var db = scope.GetRequiredService<BillingDb>();
            db.Add(new Bill(Guid.CreateVersion7(), record.Value));
            return hasInbox ? Task.CompletedTask : db.SaveChangesAsync(cancellation);
        });
        using IHost host = builder.Build();
        await host.StartAsync();
        await done.Task.WaitAsync(TimeSpan.FromMinutes(5));
        await host.StopAsync();
        return (Records - 1) / watch.Elapsed.TotalSeconds;
    }

    private sealed record Bill(Guid Id, string Text);

    private sealed class BillingDb(DbContextOptions<BillingDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddKafkaInbox().Entity<Bill>();
    }
}
