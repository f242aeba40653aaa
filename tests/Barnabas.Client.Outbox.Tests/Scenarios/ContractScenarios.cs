using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Client.Outbox.Inbox;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Outbox.Tests.Scenarios;

/// <summary>On every database, rows and events agree: with pools, retries, interceptors, interfaces and broken connections.</summary>
public abstract class ContractScenarios : InboxScenarios
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(200);

    private readonly ConnectionBreaker _breaker = new();
    private readonly LogLines _log = new();

    /// <summary>Statements that make <c>kafka_inbox</c> refuse new rows, and accept them again.</summary>
    protected abstract (string Begin, string End) ReadOnlySql { get; }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Inbox_commits_rows_and_their_events_wherever_the_connection_breaks(bool isPooled)
    {
        await using Instance shop = await StartShopAsync(isPooled, new DomainEvents(), services => AddInbox(services).AddFilter(WatchAsync));
        int steps = 0;
        do
        {
            _breaker.StepsLeft = steps;
            await SendAsync($"{steps++}");
            await Kafka.IdleAsync(Bound);
        }
        while (_breaker.StepsLeft < 0);

        Assert.InRange(steps, 6, 10);
        Assert.Equal(Numbers(0, steps), await OrdersAsync());
        Assert.Equal(Numbers(0, steps), await ValuesAsync("bills"));

        async Task WatchAsync(ConsumerRecord<string, string> record, IServiceProvider services, Func<Task> next, CancellationToken cancellation)
        {
            _breaker.Watch();
            await next();
        }
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public async Task Retried_transaction_announces_only_rows_that_exist(bool clears, int expectedRefusals)
    {
        await using Instance shop = await StartShopAsync(isPooled: true);
        int steps;
        int orders = 0;
        int refusals = 0;

        // Without Clear, a failed first save leaves the application's own row behind, which no outbox can know of.
        for (steps = clears ? 0 : 1; _breaker.StepsLeft < 0; steps++)
        {
            _breaker.StepsLeft = steps;
            await using var scope = shop.Host.Services.CreateAsyncScope();
            var db = scope.ServiceProvider.GetRequiredService<ShopDb>();
            Exception? failure = await Record.ExceptionAsync(() => db.Database.CreateExecutionStrategy().ExecuteAsync(() => PlaceAsync(db)));
            Assert.True(failure is null || !clears, $"{failure}");
            refusals += failure?.Message.Contains("ChangeTracker.Clear()") == true ? 1 : 0;
        }

        await RowsLeftAsync(0);
        Assert.Equal((5, expectedRefusals), (steps, refusals));
        Assert.Equal(await OrdersAsync(), await ValuesAsync("bills"));

        async Task PlaceAsync(ShopDb db)
        {
            _breaker.Watch();
            if (clears)
            {
                db.ChangeTracker.Clear();
            }

            await using var transaction = await db.Database.BeginTransactionAsync();
            string id = db.Orders.Add(new Order { Id = $"{orders++:D2}" }).Entity.Id;
            await db.SaveChangesAsync();
            await Outbox.AddAsync(db, new("bills", "key", id));
            await db.SaveChangesAsync();
            await transaction.CommitAsync();
        }
    }

    [Fact]
    public async Task A_retry_may_save_again_and_a_commit_warns_of_an_unsaved_record()
    {
        await using Instance shop = await StartShopAsync(isPooled: false);
        await using var scope = shop.Host.Services.CreateAsyncScope();
        var db = scope.ServiceProvider.GetRequiredService<ShopDb>();

        await InTransactionAsync("saved again", saves: false, commits: false);
        await InTransactionAsync(null, saves: true, commits: true);
        await InTransactionAsync("saved late", saves: false, commits: true);
        await InTransactionAsync("saved", saves: true, commits: true);

        await RowsLeftAsync(0);
        Assert.Equal(["saved again", "saved late", "saved"], await ValuesAsync("bills"));
        Assert.Single(_log.Texts, static line => line.Contains("has committed without 1 outbox records"));

        Task InTransactionAsync(string? value, bool saves, bool commits) => db.Database.CreateExecutionStrategy().ExecuteAsync(async () =>
        {
            await using var transaction = await db.Database.BeginTransactionAsync();
            await (value is null ? ValueTask.CompletedTask : Outbox.AddAsync(db, new("bills", "key", value)));
            await (saves ? db.SaveChangesAsync() : Task.CompletedTask);
            await (commits ? transaction.CommitAsync() : transaction.RollbackAsync());
        });
    }

    [Theory]
    [InlineData(ServiceLifetime.Scoped)]
    [InlineData(ServiceLifetime.Transient)]
    public async Task Changes_in_a_second_context_fail_the_record(ServiceLifetime lifetime)
    {
        await using Instance shop = await StartShopAsync(
            isPooled: true, more: services => AddInbox(services.Replace(new ServiceDescriptor(typeof(IShopDb), typeof(ShopDb), lifetime))));
        await SendAsync("1");

        for (int call = 0; call < 2; call++)
        {
            var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => Kafka.IdleAsync(Bound));
            Assert.Contains("GetRequiredService<ShopDb>()", failure.Message);
        }

        Assert.Equal(0, await QueryAsync<long>("SELECT COUNT(*) FROM kafka_inbox"));
    }

    [Fact]
    public async Task Changes_that_filters_leave_in_a_second_context_are_saved_and_reported()
    {
        await using Instance shop = await StartShopAsync(
            isPooled: false, more: static services => AddInbox(services.AddScoped<IShopDb, ShopDb>()).AddFilter(static (_, _, next, _) => next()));
        await SendAsync("1");
        await Kafka.IdleAsync(Bound);

        Assert.Equal(["1"], await OrdersAsync());
        Assert.Single(_log.Texts, static line => line.Contains("second instance of ShopDb"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Service_pauses_while_the_table_refuses_writes(bool isQueue)
    {
        await ExecuteAsync(ReadOnlySql.Begin);
        await OutlastAsync(isQueue, Bound, () => ExecuteAsync(ReadOnlySql.End));
    }

    [Fact]
    public async Task Queue_that_restarts_during_an_outage_uses_up_no_delivery()
    {
        await Kafka.ConfigureGroupAsync("billing", ("share.delivery.count.limit", "2"));
        await ExecuteAsync(ReadOnlySql.Begin);
        for (int start = 0; start < 3; start++)
        {
            using var log = new LogLines();
            await using Instance shop = await StartAsync(relay: null, more: services => AddInbox(
                services.AddScoped<IShopDb>(static scope => scope.GetRequiredService<ShopDb>()).AddSingleton<ILoggerFactory>(log), isQueue: true));
            await SendAsync($"{start}");
            await Poll.UntilAsync("the queue waits", Bound, () => log.Texts.Any(static line => line.Contains("dependency is down")));
            if (start == 2)
            {
                await ExecuteAsync(ReadOnlySql.End);
                await Kafka.IdleAsync(Bound);
            }
        }

        Assert.Equal(Numbers(0, 3), await OrdersAsync());
    }

    [Fact]
    public async Task Types_and_senders_ids_tell_records_apart_and_earlier_notes_still_count()
    {
        Assert.True(await IsNewAsync("outbox.id", "1", "Paid"));
        Assert.True(await IsNewAsync("outbox.id", "1", "Shipped"));
        Assert.False(await IsNewAsync("outbox.id", "1", "Paid, Shop, Version=2.0.0.0"));
        Assert.False(await IsNewAsync("outbox.id", "1", "Shipped"));
        Assert.True(await IsNewAsync("cap-msg-id", "2", "Paid", offset: 1));
        Assert.False(await IsNewAsync("cap-msg-id", "2", "Paid", offset: 2));

        // Without a type, the inbox reads and writes the note of 0.5.0.
        Assert.False(await IsNewAsync("outbox.id", "1", type: null));
        Assert.True(await IsNewAsync("outbox.id", "3", type: null));
        Assert.False(await IsNewAsync("outbox.id", "3", "Paid"));

        async Task<bool> IsNewAsync(string header, string id, string? type, long offset = 0)
        {
            var record = SampleAt(offset, new Headers { { header, id }, { type is null ? "other" : "kind", type ?? "" } });
            int before = await OrderCountAsync();
            await using ShopDb db = Open();
            await using var services = new ServiceCollection().AddSingleton(db).BuildServiceProvider();
            await new DatabaseInbox(typeof(ShopDb), Bound).HandleOnceAsync("billing", record, "kind", services, () => SaveOrderAsync(db), default);
            return await OrderCountAsync() > before;
        }
    }

    /// <summary>Sends a record during an outage, ends the outage once the health check reports it, and expects the record's row.</summary>
    protected async Task OutlastAsync(bool isQueue, TimeSpan handlerTimeout, Func<Task> endOutage)
    {
        await Kafka.ConfigureGroupAsync("billing", ("share.auto.offset.reset", "earliest"));
        await using Instance shop = await StartShopAsync(isPooled: false, more: services =>
        {
            services.AddHealthChecks().AddKafkaConsumers();

            // With a filter, a queue meets the outage only when it has a job.
            AddInbox(services, isQueue, handlerTimeout).AddFilter(static (_, _, next, _) => next());
        });
        await SendAsync("1");

        var health = shop.Host.Services.GetRequiredService<HealthCheckService>();
        await Poll.UntilAsync("the service reports the outage", Bound, async () =>
            (await health.CheckHealthAsync(static check => check.Name == "kafka-consumers")).Entries.Values
                .Any(static entry => entry.Status != HealthStatus.Healthy && entry.Description!.Contains("a dependency is down")));
        await endOutage();
        await Kafka.IdleAsync(Bound);

        Assert.Equal(["1"], await OrdersAsync());
    }

    /// <summary>The first failure that counts stops the consumer, or makes a dead letter of the queue's job.</summary>
    private static ConsumerServiceBuilder<string, string> AddInbox(IServiceCollection services, bool isQueue = false, TimeSpan? timeout = null)
    {
        var builder = isQueue
            ? services.AddKafkaQueueService<string, string>(
                new QueueServiceOptions { Topics = ["orders"], DeadLetters = true, DeadLetterAfter = 1, HandlerTimeout = timeout ?? Bound, StallTime = Moment },
                static options => options with { GroupId = "billing" })
            : services.AddKafkaConsumerService<string, string>(
                new ConsumerServiceOptions { Topics = ["orders"], Retries = 0, RetryPause = Moment, HandlerTimeout = timeout ?? Bound, StallTime = Moment },
                static options => options with { GroupId = "billing" });
        return builder.UseInbox(typeof(ShopDb)).Handle(static async (record, scope, cancellation) =>
            await scope.GetRequiredService<IShopDb>().Orders.AddAsync(new Order { Id = record.Value }, cancellation));
    }

    private async Task<Instance> StartShopAsync(bool isPooled, IInterceptor? interceptor = null, Action<IServiceCollection>? more = null)
    {
        await Kafka.CreateTopicAsync("bills");
        return await StartAsync(Steady, more: services =>
        {
            services.RemoveAll<ShopDb>().RemoveAll<DbContextOptions<ShopDb>>().RemoveAll<IDbContextOptionsConfiguration<ShopDb>>();
            (isPooled ? services.AddDbContextPool<ShopDb>(Configure) : services.AddDbContext<ShopDb>(Configure))
                .AddScoped<IShopDb>(static scope => scope.GetRequiredService<ShopDb>())
                .AddSingleton<ILoggerFactory>(_log);
            more?.Invoke(services);
        });

        void Configure(DbContextOptionsBuilder options)
        {
            UseDatabase(options.AddInterceptors(interceptor is null ? [_breaker] : [_breaker, interceptor]));
            options.ReplaceService<IExecutionStrategyFactory, ConnectionBreaker.RetriesFactory>();
        }
    }

    private async Task SendAsync(string value)
    {
        await using KafkaProducer<string, string> producer = Kafka.CreateProducer<string, string>();
        await producer.SendAsync(new("orders", "key", value));
    }

    private async Task<string[]> OrdersAsync()
    {
        await using ShopDb db = Open();
        return await db.Orders.Select(static order => order.Id).OrderBy(static id => id).ToArrayAsync();
    }

    /// <summary>Raises the event of each new order after the save.</summary>
    private sealed class DomainEvents : SaveChangesInterceptor
    {
        private readonly HashSet<Order> _raised = [];

        public override async ValueTask<int> SavedChangesAsync(
            SaveChangesCompletedEventData eventData, int result, CancellationToken cancellationToken = default)
        {
            foreach (Order order in eventData.Context!.Set<Order>().Local.Where(_raised.Add).ToList())
            {
                await Outbox.AddAsync(eventData.Context, new("bills", "key", order.Id), cancellationToken);
            }

            return result;
        }
    }
}
