using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

Console.WriteLine($"Entity Framework Core {typeof(RelationalDatabaseFacadeExtensions).Assembly.GetName().Version!.Major}");
await using var kafka = await KafkaCluster.StartAsync();
await kafka.CreateTopicAsync("orders");

await RunServiceAsync("billed", "alice", "bob");

(await kafka.Admin.DeleteConsumerGroupsAsync(["billing"])).EnsureSuccess();
await RunServiceAsync("billed after a rewind", "carol");

async Task RunServiceAsync(string title, params string[] customers)
{
    var builder = Host.CreateApplicationBuilder(["--Kafka:BootstrapServers", kafka.BootstrapServers]);
    builder.Logging.ClearProviders().AddConsole().SetMinimumLevel(LogLevel.Error);
    builder.Services.AddKafkaDefaults(builder.Configuration.GetSection("Kafka"));
    builder.Services.AddDbContext<BillingDb>(options => options.UseSqlite("Data Source=billing.db"));
    builder.Services.AddKafkaOutboxRelay<BillingDb>();
    builder.Services
        .AddKafkaConsumerService<string, string>(
            new() { Topics = ["orders"] },
            options => options with
            {
                GroupId = "billing",
                AutoOffsetReset = AutoOffsetReset.Earliest,
                IsolationLevel = IsolationLevel.ReadCommitted,
            })
        .UseInbox(typeof(BillingDb))
        .Handle<Biller>();

    using var host = builder.Build();
    await using var scope = host.Services.CreateAsyncScope();
    var db = scope.ServiceProvider.GetRequiredService<BillingDb>();
    await db.Database.EnsureCreatedAsync();
    await host.StartAsync();

    var outbox = new KafkaOutbox<string, string>();
    foreach (string customer in customers)
    {
        await outbox.AddAsync(db, new("orders", customer, "placed"));
    }

    await db.SaveChangesAsync();
    await kafka.ConsumedAsync("billing", "orders", TimeSpan.FromMinutes(2));
    await host.StopAsync();
    Console.WriteLine($"{title}: {string.Join(", ", await db.Bills.Select(bill => bill.Customer).Order().ToListAsync())}");
}

sealed record Bill(Guid Id, string Customer);

sealed class BillingDb(DbContextOptions<BillingDb> options) : DbContext(options)
{
    public DbSet<Bill> Bills => Set<Bill>();

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder.AddKafkaOutbox();
        modelBuilder.AddKafkaInbox();
    }
}

sealed class Biller(BillingDb db) : ISingleRecordHandler<string, string>
{
    public async Task HandleAsync(ConsumerRecord<string, string> record, CancellationToken cancellation) =>
        await db.Bills.AddAsync(new Bill(Guid.NewGuid(), record.Key), cancellation);
}
