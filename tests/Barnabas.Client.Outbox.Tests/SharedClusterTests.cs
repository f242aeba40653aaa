using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Outbox.Tests.Scenarios;
using Barnabas.Client.Serialization;
using Barnabas.Network.Serving;
using Barnabas.Testing;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Barnabas.Client.Outbox.Tests;

/// <summary>The outbox with a schema registry, and with a team's ACLs.</summary>
public sealed class SharedClusterTests : OutboxFixture
{
    private readonly SqliteFile _file = new();

    [Fact]
    public async Task Records_are_saved_while_the_registry_is_down_and_a_later_relay_adds_their_ids()
    {
        var outbox = new KafkaOutbox<string, string>(Serializers.Avro<string>(), Serializers.Avro<string>());
        await using (Instance cutOff = await StartAsync(null, more: Registry($"http://127.0.0.1:{Ports.Next()}")))
        {
            await SaveAsync("before");
            await SaveAsync(cutOff, outbox, "a", "b");
            await SaveAsync("after");
        }

        await using Instance shop = await StartAsync(Steady, more: Registry(Kafka.SchemaRegistryUrl));
        await RowsLeftAsync(0);

        var records = await ReadAsync();
        Assert.Equal(["before", "\0\0\0\0\u0001\u0002a", "\0\0\0\0\u0001\u0002b", "after"], records.Select(static record => record.Value));
        Assert.Equal("\0\0\0\0\u0001\u0006key", records[1].Key);
        Assert.Equal(["outbox.id"], records[1].Headers.Select(static header => header.Key).Except(["traceparent", "tracestate"]));
    }

    [Fact]
    public async Task A_record_that_waits_for_the_registry_holds_up_only_its_topic()
    {
        await Kafka.CreateTopicAsync("mails");
        await using Instance shop = await StartAsync(Steady, more: Registry($"http://127.0.0.1:{Ports.Next()}"));

        await SaveAsync(shop, new KafkaOutbox<string, string>(valueSerializer: Serializers.Avro<string>()), "a");
        await SaveRecordsAsync(new("orders", "key", "b"), new("mails", "key", "c"));

        await RowsLeftAsync(2);
        await shop.BecomesAsync(HealthStatus.Degraded, "Cannot reach the schema registry");
        Assert.Equal(["c"], await ValuesAsync("mails"));
    }

    [Fact]
    public async Task A_schema_that_the_registry_refuses_later_holds_up_only_its_key()
    {
        await using (Instance cutOff = await StartAsync(null, more: Registry($"http://127.0.0.1:{Ports.Next()}")))
        {
            await SaveAsync(cutOff, new KafkaOutbox<string, string>(valueSerializer: Serializers.Avro<string>()), "a");
            await SaveAsync(cutOff, new KafkaOutbox<string, string>(valueSerializer: Serializers.JsonSchema<string>()), "b");
            await SaveRecordsAsync(new("orders", "key", "c"), new("orders", "other", "d"));
        }

        await using Instance shop = await StartAsync(Steady, more: Registry(Kafka.SchemaRegistryUrl));
        await RowsLeftAsync(2);

        Assert.Equal(["\0\0\0\0\u0001\u0002a", "d"], await ValuesAsync());
        Assert.Contains("incompatible", await QueryAsync<string>("SELECT error FROM kafka_outbox WHERE error_code > 0"));
    }

    [Fact]
    public async Task A_team_with_one_prefix_relays_its_records_and_logs_in_to_the_registry_as_to_the_brokers()
    {
        var team = new TestUser("shop")
        {
            Acls =
            [
                .. new[] { AclResourceType.Topic, AclResourceType.TransactionalId }
                    .Select(static type => new AclBinding(type, "ord", "User:shop", AclOperation.All) { PatternType = AclPatternType.Prefixed }),
            ],
        };
        await StartClusterAsync(new KafkaClusterOptions { SecurityProtocol = SecurityProtocol.SaslPlaintext, Users = [team] });
        await using Instance shop = await StartAsync(Steady, user: team.Name, more: Registry(Kafka.SchemaRegistryUrl));

        await SaveAsync(shop, new KafkaOutbox<string, string>(valueSerializer: Serializers.Avro<string>()), "a");
        await RowsLeftAsync(0);

        Assert.Equal(["\0\0\0\0\u0001\u0002a"], await ValuesAsync());
        Assert.StartsWith("orders.outbox-", await QueryAsync<string>("SELECT transactional_id FROM kafka_outbox_relay"));
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _file.Dispose();
    }

    protected override void UseDatabase(DbContextOptionsBuilder options) => _file.Use(options);

    private static Action<IServiceCollection> Registry(string url) => services => services.AddKafkaDefaults(new ConfigurationManager
    {
        ["schema.registry.url"] = url,
        ["schema.registry.max.retries"] = "0",
        ["basic.auth.credentials.source"] = "SASL_INHERIT",
    });

    private static async Task SaveAsync(Instance shop, KafkaOutbox<string, string> outbox, params string[] values)
    {
        await using var scope = shop.Host.Services.CreateAsyncScope();
        var db = scope.ServiceProvider.GetRequiredService<ShopDb>();
        foreach (string value in values)
        {
            await outbox.AddAsync(db, new("orders", "key", value));
        }

        await db.SaveChangesAsync();
    }
}
