using System.Collections.Concurrent;
using Barnabas.Client.Outbox.Tables;
using Barnabas.Client.Outbox.Tests.Scenarios;
using Microsoft.EntityFrameworkCore;
using Npgsql;

namespace Barnabas.Client.Outbox.EndToEnd.Tests;

/// <summary>The common scenarios, and those that need transactions that overlap, which SQLite does not have.</summary>
public sealed class PostgresTests(PostgresServer server) : DatabaseScenarios
{
    private readonly string _database = server.NewDatabase();

    [Fact]
    public async Task Transaction_that_commits_after_one_with_higher_ids_is_not_skipped()
    {
        await using Instance instance = await StartAsync(Steady);
        await using ShopDb slow = Open();
        await using var transaction = await slow.Database.BeginTransactionAsync();
        await Outbox.AddAsync(slow, new("orders", "key", "lower id"));
        await slow.SaveChangesAsync();

        await SaveAsync("higher id");
        await RowsLeftAsync(0);
        await transaction.CommitAsync();
        await RowsLeftAsync(0);
        Assert.Equal(["higher id", "lower id"], await ValuesAsync());
    }

    [Fact]
    public async Task Concurrent_changes_of_an_entity_with_a_concurrency_token_arrive_in_order()
    {
        await using Instance instance = await StartAsync(Steady);
        await using (ShopDb db = Open())
        {
            db.Orders.Add(new() { Id = "1" });
            await db.SaveChangesAsync();
        }

        await Task.WhenAll(Enumerable.Range(0, 4).Select(async _ =>
        {
            for (int saved = 0; saved < 15;)
            {
                saved += await TryChangeAsync() ? 1 : 0;
            }
        }));
        await RowsLeftAsync(0);
        Assert.Equal(Numbers(1, 60), await ValuesAsync());
    }

    [Fact]
    public async Task Hi_lo_ids_are_rejected_unless_the_outbox_is_exempt()
    {
        await using var hiLo = new HiLoDb(_database);
        await hiLo.Database.EnsureDeletedAsync();
        await hiLo.Database.EnsureCreatedAsync();
        var rejected = await Assert.ThrowsAsync<InvalidOperationException>(() => Outbox.AddAsync(hiLo, new("orders", "key", "value")).AsTask());
        Assert.Contains("UseIdentityColumn", rejected.Message);
        Assert.Equal(0, await hiLo.SaveChangesAsync());

        await using var exempt = new ExemptDb(_database);
        await exempt.Database.EnsureDeletedAsync();
        await exempt.Database.EnsureCreatedAsync();
        await Outbox.AddAsync(exempt, new("orders", "key", "value"));
        Assert.Equal(1, await exempt.SaveChangesAsync());
    }

    [Fact]
    public async Task Batch_does_not_read_the_whole_backlog_of_a_table_without_statistics()
    {
        await ExecuteAsync("""
            ALTER TABLE kafka_outbox SET (autovacuum_enabled = false);
            INSERT INTO kafka_outbox (topic, record_timestamp, record_value, record_headers, key_hash, added_at, error_code)
            SELECT 'orders', 0, repeat('x', 200)::bytea, '', 0, 0, 0 FROM generate_series(1, 30000)
            """);
        ConcurrentQueue<string> plans = [];
        await using ShopDb db = Open();
        await db.Database.OpenConnectionAsync();
        ((NpgsqlConnection)db.Database.GetDbConnection()).Notice += (_, notice) => plans.Enqueue(notice.Notice.MessageText);
        await db.Database.ExecuteSqlRawAsync("LOAD 'auto_explain'; SET auto_explain.log_min_duration = 0; SET auto_explain.log_level = notice");

        Assert.Equal(500, (await RecordTable.ReadAsync(db, new RowFilter([]), 500, CancellationToken.None)).Count);
        Assert.DoesNotContain("Sort", plans.First());
        Assert.All(plans, static plan => Assert.Contains("PK_kafka_outbox", plan));
        Assert.All(plans, static plan => Assert.DoesNotContain("Seq Scan", plan));
    }

    protected override void UseDatabase(DbContextOptionsBuilder options) => options.UseNpgsql(_database);

    private async Task<bool> TryChangeAsync()
    {
        await using ShopDb db = Open();
        Order order = await db.Orders.SingleAsync();
        await Outbox.AddAsync(db, new("orders", order.Id, $"{++order.Version}"));
        try
        {
            await db.SaveChangesAsync();
            return true;
        }
        catch (DbUpdateConcurrencyException)
        {
            return false;
        }
    }

    private class HiLoDb(string database) : DbContext
    {
        protected override void OnConfiguring(DbContextOptionsBuilder optionsBuilder) => optionsBuilder.UseNpgsql(database);

        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.UseHiLo().AddKafkaOutbox();
    }

    private sealed class ExemptDb(string database) : HiLoDb(database)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder)
        {
            base.OnModelCreating(modelBuilder);
            modelBuilder.Entity("kafka_outbox").Property("id").UseIdentityColumn();
        }
    }
}
