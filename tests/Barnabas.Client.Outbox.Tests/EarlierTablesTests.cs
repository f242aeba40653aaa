using System.Text;
using Barnabas.Client.Outbox.Tests.Scenarios;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Barnabas.Client.Outbox.Tests;

/// <summary>Today's outbox adds to the tables that an earlier release created, without a migration, and relays the rows that it left.</summary>
public sealed class EarlierTablesTests : OutboxFixture
{
    private static readonly string Folder = Repository.Data("released", "outbox");

    private readonly SqliteFile _file = new();

    public static TheoryData<string> Dumps(string folder) =>
        [.. Directory.GetFiles(Path.Combine(Folder, folder), "*.sql").Select(static path => Path.GetFileName(path)).Order()];

    [Theory]
    [MemberData(nameof(Dumps), "")]
    public async Task Rows_of_an_earlier_release_are_relayed_whole(string dump)
    {
        await LoadAsync(dump);
        await SaveAsync("4");

        await using Instance instance = await StartAsync(Steady);
        await RowsLeftAsync(0);

        var records = await ReadAsync();
        Assert.Equal([("alice", "größe 1"), (null, "2"), ("alice", null), ("key", "4")], records.Select(static record => (record.Key, record.Value)));
        Assert.Equal([1_760_000_000_000, 1_760_000_001_000, 1_760_000_002_000], records.Take(3).Select(static record => record.Timestamp));
        Assert.Equal(
            [("source", "web"), ("empty", null)],
            records[0].Headers.Take(2).Select(static header => (header.Key, header.Value is null ? null : Encoding.UTF8.GetString(header.Value))));
        Assert.All(records, static record => Assert.Equal("outbox.id", record.Headers[^1].Key));
    }

    [Theory]
    [MemberData(nameof(Dumps), "schemas")]
    public async Task Row_of_an_earlier_release_that_waits_for_the_registry_gets_its_schema_ids(string dump)
    {
        await LoadAsync(Path.Combine("schemas", dump));
        var settings = new ConfigurationManager { ["schema.registry.url"] = Kafka.SchemaRegistryUrl };

        await using Instance instance = await StartAsync(Steady, more: services => services.AddKafkaDefaults(settings));
        await RowsLeftAsync(0);

        var record = Assert.Single(await ReadAsync());
        Assert.Equal(("\0\0\0\0\u0001\u0006key", "\0\0\0\0\u0001\u0002a"), (record.Key, record.Value));
        Assert.Equal("outbox.id", record.Headers[^1].Key);
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _file.Dispose();
    }

    protected override void UseDatabase(DbContextOptionsBuilder options) => _file.Use(options);

    private async Task LoadAsync(string dump)
    {
        await ExecuteAsync("DROP TABLE kafka_outbox; DROP TABLE kafka_outbox_relay;");
        await ExecuteAsync(await File.ReadAllTextAsync(Path.Combine(Folder, dump)));
    }
}
