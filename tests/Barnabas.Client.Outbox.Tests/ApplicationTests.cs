using System.Runtime.CompilerServices;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Client.Outbox.Inbox;
using Barnabas.Client.Outbox.Relaying;
using Barnabas.Client.Outbox.Tables;
using Barnabas.Client.Outbox.Tests.Scenarios;
using Barnabas.Client.Serialization;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Outbox.Tests;

/// <summary>The outbox and the inbox among an application's other services, on SQLite.</summary>
public sealed class ApplicationTests : ContractScenarios
{
    private readonly SqliteFile _file = new();
    private readonly LogLines _log = new();

    protected override (string Begin, string End) ReadOnlySql => (
        "CREATE TRIGGER refuse BEFORE INSERT ON kafka_inbox BEGIN SELECT RAISE(FAIL, 'read-only'); END", "DROP TRIGGER refuse");

    [Fact]
    public async Task Note_that_an_earlier_release_wrote_prevents_a_duplicate()
    {
        await ExecuteAsync("DROP TABLE kafka_inbox");
        await ExecuteAsync(await File.ReadAllTextAsync(Repository.Data("released", "inbox", "0.5.0.sql")));

        await HandleAsync(SaveOrderAsync);
        Assert.Equal(0, await OrderCountAsync());

        await HandleAsync(SaveOrderAsync, group: "shipping");
        Assert.Equal(1, await OrderCountAsync());
    }

    /// <summary>The expected value is from Python's hashlib.</summary>
    [Fact]
    public void Id_of_a_note_never_changes() => Assert.Equal(Guid.Parse("eda65ceefd799d5c74b3deff2319dd3f"), NoteId.Of("billing", Sample));

    [Fact]
    public async Task Inbox_refuses_a_context_that_the_handler_would_not_share()
    {
        var refusal = await Assert.ThrowsAsync<ClientConfigurationException>(() => StartAsync(
            relay: null,
            more: services => AddBilling(services.AddTransient(_ => Open())).UseInbox(typeof(ShopDb)).Handle(static (_, _, _) => Task.CompletedTask)));

        Assert.Contains("needs ShopDb as a scoped service", refusal.Message);
    }

    [Fact]
    public async Task Waits_follow_work_through_outboxes_consumers_and_queues()
    {
        await Kafka.CreateTopicAsync("mails");
        await Kafka.ConfigureGroupAsync("mailers", ("share.auto.offset.reset", "earliest"));
        TaskCompletionSource mailing = new(TaskCreationOptions.RunContinuationsAsynchronously), mailed = new();
        await using Instance shop = await StartAsync(new OutboxRelayOptions(), more: services =>
        {
            AddBilling(services).UseInbox(typeof(ShopDb)).Handle(static async (record, scope, cancellation) =>
                await Outbox.AddAsync(scope.GetRequiredService<ShopDb>(), new("mails", record.Key, record.Value), cancellation));
            services.AddKafkaQueueService<string, string>(new QueueServiceOptions { Topics = ["mails"] }, static options => options with { GroupId = "mailers" })
                .UseInbox(typeof(ShopDb))
                .Handle(static (_, scope, _) => SaveOrderAsync(scope.GetRequiredService<ShopDb>()))
                .AddFilter(async (_, _, next, _) =>
                {
                    mailing.TrySetResult();
                    await mailed.Task;
                    await next();
                });
        });

        await SaveAsync("a book");
        await Kafka.ConsumedAsync("billing", "orders", Bound);
        Assert.Equal(1, await QueryAsync<long>("SELECT COUNT(*) FROM kafka_inbox"));

        await mailing.Task.WaitAsync(Bound);
        Assert.Contains("in group mailers, mails-0 has", await BusyAsync());
        mailed.SetResult();
        await SaveAsync("a pen");
        await Kafka.IdleAsync(Bound);
        Assert.Equal(2, await OrderCountAsync());

        await SaveAsync(new string('x', 2_000_000));
        Assert.Contains("the outbox of ShopDb has 1 to send", await BusyAsync());
        await Kafka.ConsumedAsync("billing", "orders", Bound);
    }

    [Fact]
    public async Task Cluster_without_services_is_not_taken_for_idle() => Assert.Contains("no hosted service or outbox relay", await BusyAsync());

    [Fact]
    public async Task Only_the_statements_of_the_application_are_logged()
    {
        await using Instance shop = await StartAsync(Steady, more: AddLog);

        await SaveInScopeAsync(shop, "a book");
        await Kafka.IdleAsync(Bound);
        await shop.HealthAsync();

        Assert.Contains("INSERT INTO \"kafka_outbox\"", Assert.Single(_log.Texts, static line => line.StartsWith("Executed DbCommand", StringComparison.Ordinal)));
    }

    [Fact]
    public void Context_may_choose_its_internal_services_in_OnConfiguring()
    {
        var services = new ServiceCollection().AddLogging().AddDbContext<SelfConfiguredDb>(UseDatabase);
        QuietStatements.Register(services, typeof(SelfConfiguredDb));
        using ServiceProvider provider = services.BuildServiceProvider();

        Assert.True(provider.GetRequiredService<SelfConfiguredDb>().Database.IsSqlite());
    }

    [Fact]
    public async Task Polls_of_a_scaffolded_context_are_not_logged()
    {
        var services = new ServiceCollection().AddDbContext<ScaffoldedDb>(UseDatabase);
        AddLog(services.AddLogging());
        QuietStatements.Register(services, typeof(ScaffoldedDb));
        await using ServiceProvider provider = services.BuildServiceProvider();

        await DatabaseList.Of(provider, typeof(ScaffoldedDb))[0].RunAsync(static db => db.Database.ExecuteSqlRawAsync("SELECT 1"));
        await provider.GetRequiredService<ScaffoldedDb>().Database.ExecuteSqlRawAsync("SELECT 2");

        Assert.EndsWith("SELECT 2", Assert.Single(_log.Texts, static line => line.StartsWith("Executed DbCommand", StringComparison.Ordinal)));
    }

    /// <summary>ASP.NET Core's manual replaces a database in this way.</summary>
    [Fact]
    public async Task Test_can_replace_the_single_configuration_of_a_context()
    {
        await using Instance shop = await StartAsync(Steady, more: services =>
        {
            services.Remove(services.Single(static service => service.ServiceType == typeof(IDbContextOptionsConfiguration<ShopDb>)));
            services.AddDbContext<ShopDb>(UseDatabase);
        });

        await SaveInScopeAsync(shop, "a book");
        await Kafka.IdleAsync(Bound);
        Assert.Equal(["a book"], await ValuesAsync());
    }

    [Fact]
    public async Task Only_relay_is_woken_whatever_the_connection_string()
    {
        await using Instance shop = await StartAsync(Steady);
        await using var other = new ShopDb(new DbContextOptionsBuilder<ShopDb>().UseSqlite("Data Source=alias.db").Options);

        Assert.Single(ContextRelays.WakeupsOf(shop.Host.Services, other));
    }

    [Fact]
    public async Task Consumers_with_inboxes_stay_in_a_row_so_that_they_stop_together()
    {
        await using Instance shop = await StartAsync(relay: null, more: static services =>
        {
            AddBilling(services).UseInbox(typeof(ShopDb)).Handle(static (_, _, _) => Task.CompletedTask);
            AddBilling(services).UseInbox(typeof(ShopDb)).Handle(static (_, _, _) => Task.CompletedTask);
        });

        Assert.All(shop.Host.Services.GetServices<IHostedService>().TakeLast(2), static service => Assert.IsNotType<InboxCleaner>(service));
    }

    [Fact]
    public async Task Listed_databases_are_relayed_and_checked_and_another_causes_a_warning()
    {
        using var folder = new TemporaryDirectory();
        foreach (string tenant in (string[])["north", "south", "west"])
        {
            await using ShopDb db = OpenTenant(tenant, null);
            await db.Database.EnsureCreatedAsync();
        }

        var relay = Steady with { Producer = static options => options with { TransactionalId = "shop" } };
        await using Instance shop = await StartAsync(relay, more: services => AddLog(services
            .AddScoped(static _ => new StrongBox<string>())
            .AddScoped(scope => OpenTenant(scope.GetRequiredService<StrongBox<string>>().Value!, scope))
            .AddKafkaOutboxDatabases<ShopDb>(static _ => ["north", "south"], static (scope, name) => scope.GetRequiredService<StrongBox<string>>().Value = name)));

        foreach (string tenant in (string[])["north", "south", "west", "west"])
        {
            await SaveInScopeAsync(shop, tenant, tenant);
        }

        await Kafka.IdleAsync(Bound);
        Assert.Equal(["north", "south"], (await ValuesAsync()).Order());
        Assert.Contains("west.db", Assert.Single(_log.Texts, static line => line.Contains("no relay of this process")));
        await SaveInScopeAsync(shop, new string('x', 2_000_000), "south");
        await shop.BecomesAsync(HealthStatus.Degraded, "ShopDb/south: Refused records: 1.");

        ShopDb OpenTenant(string name, IServiceProvider? scope) => new(new DbContextOptionsBuilder<ShopDb>()
            .UseSqlite($"Data Source={folder.Path}/{name}.db;Pooling=False").UseApplicationServiceProvider(scope).Options);
    }

    [Fact]
    public async Task Serializer_takes_the_registry_of_the_application()
    {
        var settings = new ConfigurationManager { ["schema.registry.url"] = Kafka.SchemaRegistryUrl };
        await using Instance shop = await StartAsync(Steady, more: services => services.AddKafkaDefaults(settings));
        await using var scope = shop.Host.Services.CreateAsyncScope();
        var db = scope.ServiceProvider.GetRequiredService<ShopDb>();

        await new KafkaOutbox<string, string>(valueSerializer: Serializers.Avro<string>()).AddAsync(db, new("orders", "key", "a"));
        await db.SaveChangesAsync();

        await Kafka.IdleAsync(Bound);
        Assert.Equal(["\0\0\0\0\u0001\u0002a"], await ValuesAsync());
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _file.Dispose();
    }

    protected override void UseDatabase(DbContextOptionsBuilder options) => _file.Use(options);

    private static async Task SaveInScopeAsync(Instance shop, string value, string tenant = "")
    {
        await using var scope = shop.Host.Services.CreateAsyncScope();
        scope.ServiceProvider.GetService<StrongBox<string>>()?.Value = tenant;
        var db = scope.ServiceProvider.GetRequiredService<ShopDb>();
        await Outbox.AddAsync(db, new("orders", "key", value));
        await db.SaveChangesAsync();
    }

    private async Task<string> BusyAsync() => (await Assert.ThrowsAsync<TimeoutException>(() => Kafka.IdleAsync(TimeSpan.Zero))).Message;

    private void AddLog(IServiceCollection services) => services.AddSingleton<ILoggerProvider>(_log);

    private sealed class ScaffoldedDb(DbContextOptions<ScaffoldedDb> options) : DbContext(options)
    {
        protected override void OnConfiguring(DbContextOptionsBuilder optionsBuilder) => optionsBuilder.EnableDetailedErrors();
    }

    private sealed class SelfConfiguredDb(DbContextOptions<SelfConfiguredDb> options) : DbContext(options)
    {
        protected override void OnConfiguring(DbContextOptionsBuilder optionsBuilder) =>
            optionsBuilder.UseInternalServiceProvider(new ServiceCollection().AddEntityFrameworkSqlite().BuildServiceProvider());
    }
}
