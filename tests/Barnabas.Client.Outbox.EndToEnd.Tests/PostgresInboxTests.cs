using Barnabas.Client.Outbox.Tests.Scenarios;
using Microsoft.EntityFrameworkCore;
using Npgsql;

namespace Barnabas.Client.Outbox.EndToEnd.Tests;

/// <summary>The context retries, as it does by default with Aspire.</summary>
public sealed class PostgresInboxTests(PostgresServer server) : InboxScenarios
{
    private readonly string _database = server.NewDatabase();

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
