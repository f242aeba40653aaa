using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Errors;
using Barnabas.Client.Outbox.Tests.Scenarios;
using Barnabas.Network.Serving;
using Barnabas.Protocol.Apis;
using Barnabas.Testing;
using Barnabas.Testing.Fakes;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Barnabas.Client.Outbox.Tests;

/// <summary>What the relay does about failures, whatever the database.</summary>
public sealed class RelayTests : OutboxFixture
{
    private readonly SqliteFile _file = new();

    [Fact]
    public async Task Outage_of_the_brokers_shows_as_degraded_and_loses_nothing()
    {
        await Kafka.KillAsync();
        await SaveAsync("1", "2");
        await using Instance instance = await StartAsync(Quick with { Producer = static options => options with { MaxBlockMs = 1000 } });
        await instance.BecomesAsync(HealthStatus.Degraded, "max.block.ms");
        await Kafka.StartAgainAsync();
        await RowsLeftAsync(0);

        await Kafka.KillAsync();
        await SaveAsync("3");
        await Kafka.StartAgainAsync();
        await RowsLeftAsync(0);
        await instance.BecomesAsync(HealthStatus.Healthy);
        Assert.Equal(Numbers(1, 3), await ValuesAsync());
    }

    [Fact]
    public async Task Failing_relay_is_degraded_only_while_a_record_has_waited_for_ten_seconds()
    {
        await Kafka.KillAsync();
        await SaveAsync("1");
        await ExecuteAsync("UPDATE kafka_outbox SET added_at = added_at - 11000");
        await using Instance instance = await StartAsync(
            Quick with { Producer = static options => options with { MaxBlockMs = 200 } }, maxDelay: TimeSpan.FromHours(1));
        await instance.BecomesAsync(HealthStatus.Degraded, "max.block.ms");

        await ExecuteAsync("DELETE FROM kafka_outbox");
        Assert.Equal(HealthStatus.Healthy, (await instance.HealthAsync()).Status);
    }

    [Fact]
    public async Task Instance_that_cannot_reach_the_brokers_hands_over()
    {
        string nowhere = $"127.0.0.1:{Ports.Next()}";
        await SaveAsync("1");
        await using Instance cutOff = await StartAsync(Quick with { Producer = options => options with { BootstrapServers = nowhere, MaxBlockMs = 200 } });
        await cutOff.BecomesAsync(HealthStatus.Degraded, "max.block.ms");
        await using Instance other = await StartAsync(Quick);
        await RowsLeftAsync(0);
        Assert.Equal("1", (await ValuesAsync())[0]);
    }

    [Fact]
    public async Task Lost_response_to_a_commit_and_a_failing_delete_cause_no_duplicate()
    {
        await SaveAsync("1", "2");
        Kafka.Replies.Next(ApiKey.EndTxn, FakeReply.LoseAnswer);
        var faults = new DatabaseFaults
        {
            Before = static sql => sql.StartsWith("DELETE", StringComparison.Ordinal) ? throw new IOException("disk gone") : Task.CompletedTask,
        };
        await using Instance instance = await StartAsync(Quick, faults);
        await instance.BecomesAsync(HealthStatus.Degraded, "disk gone");
        faults.Before = static _ => Task.CompletedTask;
        await RowsLeftAsync(0);
        await instance.BecomesAsync(HealthStatus.Healthy);
        Assert.Equal(Numbers(1, 2), await ValuesAsync());
    }

    [Fact]
    public async Task Stop_finishes_the_batch_and_releases_the_lease()
    {
        await SaveAsync(Numbers(1, 4));
        TaskCompletionSource committing = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource stopping = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Kafka.Replies.Next(ApiKey.EndTxn, _ =>
        {
            committing.SetResult();
            return FakeReply.When(stopping.Task);
        });
        await using Instance first = await StartAsync(Steady with { MaxBatchRecords = 2 });
        await committing.Task.WaitAsync(Bound);
        Task stop = first.Host.StopAsync();
        stopping.SetResult();
        await stop;
        Assert.Equal(HealthStatus.Unhealthy, (await first.HealthAsync()).Status);

        await using Instance second = await StartAsync(Steady with { LeaseTimeout = TimeSpan.FromDays(1) });
        await RowsLeftAsync(0);
        Assert.Equal(Numbers(1, 4), await ValuesAsync());
    }

    [Fact]
    public async Task Save_in_the_same_process_wakes_the_relay()
    {
        await using Instance instance = await StartAsync(Steady with { PollInterval = TimeSpan.FromDays(1) });
        foreach (string value in Numbers(1, 3))
        {
            await using AsyncServiceScope scope = instance.Host.Services.CreateAsyncScope();
            ShopDb db = scope.ServiceProvider.GetRequiredService<ShopDb>();
            await Outbox.AddAsync(db, new("orders", "key", value));
            await db.SaveChangesAsync();
            await RowsLeftAsync(0);
        }

        Assert.Equal(Numbers(1, 3), await ValuesAsync());
    }

    [Fact]
    public async Task Each_kind_of_bad_record_is_set_aside_and_the_others_flow()
    {
        await Kafka.CreateTopicAsync("compacted", 1, ("cleanup.policy", "compact"));
        await SaveRecordsAsync(
            new("compacted", "a", "1"),
            new("compacted", null, "no key"),
            new("orders", "large", new string('x', 2 << 20)),
            new("orders", "large", "behind the large one"),
            new("orders", 7, null, "lost", "no such partition"),
            new("orders", "damaged", "headers"),
            new("compacted", "a", "2"),
            new("orders", null, "without a key"));
        await ExecuteAsync("UPDATE kafka_outbox SET record_headers = x'05' WHERE id = 6");
        await using Instance instance = await StartAsync(Quick with { Producer = static options => options with { MaxBlockMs = 1000 } });
        await RowsLeftAsync(5);
        await instance.BecomesAsync(HealthStatus.Degraded, "Refused records: 4.");
        Assert.Equal(Numbers(1, 2), await ValuesAsync("compacted"));

        await ExecuteAsync("DELETE FROM kafka_outbox WHERE error_code > 0");
        await RowsLeftAsync(0);
        Assert.Equal(["without a key", "behind the large one"], await ValuesAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Forbidden_topic_waits_for_its_acl(bool mayDescribe)
    {
        TestUser shop = new TestUser("shop").Writes("orders").May(AclOperation.Write, AclResourceType.TransactionalId, "shop-outbox");
        await StartClusterAsync(new()
        {
            SecurityProtocol = SecurityProtocol.SaslPlaintext,
            Users = [mayDescribe ? shop.May(AclOperation.Describe, AclResourceType.Topic, "audit") : shop],
        });
        await Kafka.CreateTopicAsync("audit");
        await SaveRecordsAsync(new("audit", "a", "1"), new("orders", "a", "flows"), new("audit", "a", "2"));
        await using Instance instance = await StartAsync(
            Quick with { Producer = static options => options with { TransactionalId = "shop-outbox" } }, user: "shop");
        await RowsLeftAsync(2);
        await instance.BecomesAsync(HealthStatus.Degraded, "The records for audit are waiting");

        (await Kafka.Admin.CreateAclsAsync([new(AclResourceType.Topic, "audit", "User:shop", AclOperation.Write)])).EnsureSuccess();
        await RowsLeftAsync(0);
        Assert.Equal(Numbers(1, 2), await ValuesAsync("audit"));
        Assert.Equal(["flows"], await ValuesAsync());
    }

    [Fact]
    public async Task Relay_waits_for_the_migration()
    {
        await ExecuteAsync("ALTER TABLE kafka_outbox_relay RENAME TO not_yet");
        await SaveAsync("1");
        await using Instance instance = await StartAsync(Quick);
        await instance.BecomesAsync(HealthStatus.Degraded, "kafka_outbox_relay");
        await ExecuteAsync("ALTER TABLE not_yet RENAME TO kafka_outbox_relay");
        await RowsLeftAsync(0);
        await instance.BecomesAsync(HealthStatus.Healthy);
    }

    [Fact]
    public async Task Mistakes_are_reported_at_once()
    {
        await Assert.ThrowsAsync<ClientConfigurationException>(() => StartAsync(Steady with { Producer = static options => options with { LingerMs = -1 } }));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => StartAsync(Steady with { MaxBatchRecords = 0 }));
        await Assert.ThrowsAsync<KafkaException>(() => SaveRecordsAsync([new("no such name!", "key", "value")]));
        Assert.Throws<ClientConfigurationException>(static () => new KafkaOutbox<string, Order>());
        Assert.Throws<InvalidOperationException>(static () => new ServiceCollection().AddKafkaOutboxRelay<ShopDb>().AddKafkaOutboxRelay<ShopDb>());

        var options = new DbContextOptionsBuilder();
        UseDatabase(options);
        await using var withoutOutbox = new DbContext(options.Options);
        var missing = await Assert.ThrowsAsync<InvalidOperationException>(() => Outbox.AddAsync(withoutOutbox, new("orders", "key", "value")).AsTask());
        Assert.Contains("AddKafkaOutbox()", missing.Message);
    }

    /// <summary>The applications' migrations have these tables. A change would need a migration in each of them.</summary>
    [Fact]
    public async Task Tables_stay_as_they_were_released()
    {
        const string Columns = "SELECT group_concat(name || ' ' || type || iif(\"notnull\", '', '?'), ', ') FROM pragma_table_info";
        Assert.Equal(
            "id INTEGER, added_at INTEGER, error TEXT?, error_code INTEGER, key_hash INTEGER, record_headers BLOB, record_key BLOB?, "
            + "record_partition INTEGER?, record_timestamp INTEGER, record_value BLOB?, topic TEXT",
            await QueryAsync<string>($"{Columns}('kafka_outbox')"));
        Assert.Equal("id INTEGER, heartbeat INTEGER, holder TEXT?, transactional_id TEXT", await QueryAsync<string>($"{Columns}('kafka_outbox_relay')"));

        // If ids were reused, a delete that is retried could remove records that have not been sent.
        Assert.Contains("AUTOINCREMENT", await QueryAsync<string>("SELECT sql FROM sqlite_schema WHERE name = 'kafka_outbox'"));
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _file.Dispose();
    }

    protected override void UseDatabase(DbContextOptionsBuilder options) => _file.Use(options);
}
