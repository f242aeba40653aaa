using System.Text;
using Barnabas.Client.Outbox.Tests.Scenarios;
using Microsoft.EntityFrameworkCore;

namespace Barnabas.Client.Outbox.Tests;

/// <summary>Today's outbox adds to the tables that an earlier release created, without a migration, and relays the rows that it left.</summary>
public sealed class EarlierTablesTests : OutboxFixture
{
    private static readonly string Folder = Repository.Data("released", "outbox");

    private readonly SqliteFile _file = new();

    public static TheoryData<string> Dumps() => [.. Directory.GetFiles(Folder, "*.sql").Select(static path => Path.GetFileName(path)).Order()];

    [Theory]
    [MemberData(nameof(Dumps))]
    public async Task Rows_of_an_earlier_release_are_relayed_whole(string dump)
    {
        await ExecuteAsync("DROP TABLE kafka_outbox; DROP TABLE kafka_outbox_relay;");
        await ExecuteAsync(await File.ReadAllTextAsync(Path.Combine(Folder, dump)));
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

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _file.Dispose();
    }

    protected override void UseDatabase(DbContextOptionsBuilder options) => _file.Use(options);
}
