using Barnabas.Client.Outbox.Tests.Scenarios;
using Microsoft.EntityFrameworkCore;
using Npgsql;

namespace Barnabas.Client.Outbox.EndToEnd.Tests;

/// <summary>The context retries, as it does by default with Aspire.</summary>
public sealed class PostgresInboxTests(PostgresServer server) : ContractScenarios
{
    private readonly string _database = server.NewDatabase();

    protected override (string Begin, string End) ReadOnlySql => (
        "ALTER TABLE kafka_inbox ADD CONSTRAINT refuse CHECK (false)", "ALTER TABLE kafka_inbox DROP CONSTRAINT refuse");

    [Theory]
    [InlineData(false, "EXCLUSIVE")]
    [InlineData(true, "ACCESS EXCLUSIVE")]
    public async Task Service_pauses_while_a_lock_outlasts_the_handlers_timeout(bool isQueue, string mode)
    {
        await using var connection = new NpgsqlConnection(_database);
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand($"BEGIN; LOCK kafka_inbox IN {mode} MODE", connection);
        await command.ExecuteNonQueryAsync();

        await OutlastAsync(isQueue, TimeSpan.FromSeconds(4), connection.CloseAsync);
    }

    [Fact]
    public async Task Of_two_instances_with_the_same_record_only_one_commits()
    {
        await HandleAsync(async slow =>
        {
            await SaveOrderAsync(slow);
            await HandleAsync(SaveOrderAsync);
        });

        Assert.Equal(1, await OrderCountAsync());
    }

    [Fact]
    public async Task Record_fails_if_its_handler_hides_an_error_that_has_aborted_the_transaction()
    {
        await Assert.ThrowsAsync<DbUpdateException>(() => HandleAsync(static async db =>
        {
            await SaveOrderAsync(db);
            await Assert.ThrowsAsync<PostgresException>(() => db.Database.ExecuteSqlRawAsync("SELECT 1 / 0"));
        }));

        Assert.Equal(0, await OrderCountAsync());
    }

    protected override void UseDatabase(DbContextOptionsBuilder options) =>
        options.UseNpgsql(_database, static postgres => postgres.EnableRetryOnFailure());
}
