using Barnabas.Client.Outbox.Tests.Scenarios;
using Microsoft.EntityFrameworkCore;

namespace Barnabas.Client.Outbox.Tests;

public sealed class SqliteTests : DatabaseScenarios
{
    private readonly SqliteFile _file = new();

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _file.Dispose();
    }

    protected override void UseDatabase(DbContextOptionsBuilder options) => _file.Use(options);
}
