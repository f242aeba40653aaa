using System.Text.RegularExpressions;
using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Client.Serialization;
using Barnabas.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Barnabas.Client.Outbox.Tests;

/// <summary>Runs the manual's examples of the outbox and the inbox, as one application.</summary>
public sealed partial class ManualTests
{
    [Theory]
    [InlineData("docs/develop/outbox.md")]
    [InlineData("docs/develop/inbox.md")]
    public void Examples_of_the_page_are_those_of_this_file(string page)
    {
        string source = Indentation().Replace(Repository.Read("tests/Barnabas.Client.Outbox.Tests/ManualTests.cs"), "");
        MatchCollection examples = Example().Matches(Repository.Read(page));

        Assert.NotEmpty(examples);
        Assert.All(examples, example => Assert.Contains(Indentation().Replace(example.Groups[1].Value, ""), source));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Each_order_is_billed_under_its_generated_id(bool hasTenants)
    {
        using var data = new TemporaryDirectory();
        await using KafkaCluster kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { InMemoryDisk = true });
        await kafka.CreateTopicAsync("orders");
        string Database(string name) => $"Data Source={data.Path}/{name}.db;Pooling=False";
        var builder = WebApplication.CreateBuilder(
        [
            "--Urls=http://127.0.0.1:0",
            "--Logging:LogLevel:Default=None",
            "--Logging:LogLevel:Microsoft.Hosting.Lifetime=None",
            $"--ConnectionStrings:kafka={kafka.BootstrapServers}",
            $"--ConnectionStrings:shop={Database("shop")}",
            $"--ConnectionStrings:billing={Database("billing")}",
        ]);
        builder.Services.AddScoped<Tenant>();
        AddServices(builder);
        if (hasTenants)
        {
            builder.Services.AddDbContext<ShopDb>((scope, options) => options.UseSqlite(Database(scope.GetRequiredService<Tenant>().Name)));
            builder.Services.AddKafkaOutboxDatabases<ShopDb>(
                services => ["north", "south"],
                (scope, name) => scope.GetRequiredService<Tenant>().Name = name);
        }

        await using WebApplication app = builder.Build();
        await StartAsync(app);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri(app.Urls.Single()) };

        await http.PostAsJsonAsync("/orders", new { customer = "bob" });
        await http.PostAsJsonAsync("/orders", new { customer = "alice" });
        await kafka.IdleAsync();

        await using var check = app.Services.CreateAsyncScope();
        var bills = await check.ServiceProvider.GetRequiredService<BillingDb>().Bills.ToListAsync();
        Assert.Equal([1, 2], bills.Select(static bill => bill.OrderId).Order());
        await app.StopAsync();
    }

    private static void AddServices(WebApplicationBuilder builder)
    {
        builder.Services.AddDbContext<ShopDb>(options => options.UseSqlite(builder.Configuration.GetConnectionString("shop")));
        builder.Services.AddSingleton(new KafkaOutbox<string, OrderPlaced>(valueSerializer: Serializers.Json<OrderPlaced>()));
        builder.Services.AddKafkaOutboxRelay<ShopDb>();
        builder.Services.AddHealthChecks().AddKafkaOutbox<ShopDb>();

        builder.Services.AddDbContext<BillingDb>(options => options.UseSqlite(builder.Configuration.GetConnectionString("billing")));
        builder.Services
            .AddKafkaConsumerService<string, OrderPlaced>(
                new() { Topics = ["orders"], Retries = 3, DeadLetters = true },
                options => options with
                {
                    GroupId = "billing",
                    AutoOffsetReset = AutoOffsetReset.Earliest,
                    ValueDeserializer = Deserializers.Json<OrderPlaced>(),
                })
            .UseInbox(typeof(BillingDb))
            .Handle<Biller>();
    }

    private static async Task StartAsync(WebApplication app)
    {
        app.MapPost("/orders", (Order request, ShopDb db, KafkaOutbox<string, OrderPlaced> outbox) =>
            db.Database.CreateExecutionStrategy().ExecuteAsync(async () =>
            {
                db.ChangeTracker.Clear(); // A retry starts without the failed attempt's rows.
                await using var transaction = await db.Database.BeginTransactionAsync();
                var order = new Order { Customer = request.Customer };
                db.Orders.Add(order);
                await db.SaveChangesAsync(); // The database assigns order.Id.
                await outbox.AddAsync(db, new("orders", order.Customer, new OrderPlaced(order.Id)));
                await db.SaveChangesAsync();
                await transaction.CommitAsync();
            }));

        foreach (string tenant in (string[])["north", "south"])
        {
            await using var scope = app.Services.CreateAsyncScope();
            scope.ServiceProvider.GetRequiredService<Tenant>().Name = tenant;
            await scope.ServiceProvider.GetRequiredService<ShopDb>().Database.EnsureCreatedAsync();
            await scope.ServiceProvider.GetRequiredService<BillingDb>().Database.EnsureCreatedAsync();
        }

        await app.StartAsync();
    }

    [GeneratedRegex("^```cs\n(.*?)^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Example();

    [GeneratedRegex("^ +(private )?", RegexOptions.Multiline)]
    private static partial Regex Indentation();

    private sealed class ShopDb(DbContextOptions<ShopDb> options) : DbContext(options)
    {
        public DbSet<Order> Orders => Set<Order>();

        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddKafkaOutbox();
    }

    private sealed class Order
    {
        public int Id { get; set; }

        public required string Customer { get; set; }
    }

    private sealed record OrderPlaced(int OrderId);

    private sealed class BillingDb(DbContextOptions<BillingDb> options) : DbContext(options)
    {
        public DbSet<Bill> Bills => Set<Bill>();

        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddKafkaInbox();
    }

    private sealed record Bill(Guid Id, int OrderId);

    private sealed class Biller(BillingDb db) : ISingleRecordHandler<string, OrderPlaced>
    {
        public async Task HandleAsync(ConsumerRecord<string, OrderPlaced> record, CancellationToken cancellation) =>
            await db.Bills.AddAsync(new Bill(Guid.NewGuid(), record.Value.OrderId), cancellation);
    }

    private sealed class Tenant
    {
        public string Name { get; set; } = "south";
    }
}
