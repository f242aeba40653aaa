using Barnabas.Client.Outbox.Tests.Scenarios;
using Microsoft.EntityFrameworkCore;

namespace Barnabas.Client.Outbox.EndToEnd.Tests;

public sealed class MariaDbTests(MariaDbServer server) : ContractScenarios, IClassFixture<MariaDbServer>
{
    private readonly string _database = server.NewDatabase();

    protected override (string Begin, string End) ReadOnlySql => (
        "ALTER TABLE kafka_inbox ADD CONSTRAINT refuse CHECK (expires_at < 0)", "ALTER TABLE kafka_inbox DROP CONSTRAINT refuse");

    protected override void UseDatabase(DbContextOptionsBuilder options) =>
        options.UseMySql(_database, new MariaDbServerVersion("10.11.0"), static mariaDb => mariaDb.EnableRetryOnFailure());
}
