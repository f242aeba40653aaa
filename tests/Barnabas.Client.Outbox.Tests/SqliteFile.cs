using Microsoft.EntityFrameworkCore;

namespace Barnabas.Client.Outbox.Tests;

internal sealed class SqliteFile : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    /// <summary>Without pooling, because Windows cannot delete a file that is open.</summary>
    public void Use(DbContextOptionsBuilder options) => options.UseSqlite($"Data Source={Path.Combine(_directory.Path, "shop.db")};Pooling=False");

    public void Dispose() => _directory.Dispose();
}
