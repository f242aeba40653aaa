using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage;
using Row = System.Collections.Generic.Dictionary<string, object?>;

namespace Barnabas.Client.Outbox.Inbox;

/// <summary>The table of the records that have been handled. Thread-safe.</summary>
internal static class NoteTable
{
    public const int MaxRemovedAtOnce = 1000;

    private const string Name = "kafka_inbox";
    private const string Id = "id", ExpiresAt = "expires_at";

    /// <summary>A compiled query belongs to one model.</summary>
    private static readonly ConditionalWeakTable<IModel, Func<DbContext, Guid, CancellationToken, Task<bool>>> Lookups = [];

    public static void Map(ModelBuilder model) => model.SharedTypeEntity<Row>(Name, static table =>
    {
        table.ToTable(Name);
        table.IndexerProperty<Guid>(Id).ValueGeneratedNever();
        table.IndexerProperty<long>(ExpiresAt);
        table.HasKey(Id);
        table.HasIndex(ExpiresAt);
    });

    /// <exception cref="InvalidOperationException">The model has no inbox.</exception>
    public static DbSet<Row> Of(DbContext context) => context.Model.FindEntityType(Name) is not null
        ? context.Set<Row>(Name)
        : throw new InvalidOperationException($"The model of {context.GetType().Name} has no inbox: call modelBuilder.AddKafkaInbox() in OnModelCreating.");

    public static Task<bool> HasAsync(DbContext context, Guid id, CancellationToken cancellation) =>
        Lookups.GetValue(context.Model, static _ => CompileLookup())(context, id, cancellation);

    public static void Add(DbContext context, Guid id, long expiresAtMs) => Of(context).Add(new Row { [Id] = id, [ExpiresAt] = expiresAtMs });

    public static Task<List<Guid>> ExpiringWithAsync(DbContext context, Guid id, CancellationToken cancellation) => (
        from note in Of(context).Where(row => EF.Property<Guid>(row, Id) == id)
        join other in Of(context) on EF.Property<long>(note, ExpiresAt) equals EF.Property<long>(other, ExpiresAt)
        select EF.Property<Guid>(other, Id)).ToListAsync(cancellation);

    /// <summary>Reads the ids first, because MySQL refuses a LIMIT in the subquery of a DELETE.</summary>
    public static async Task<int> RemoveExpiredAsync(DbContext context, long nowMs, CancellationToken cancellation)
    {
        IQueryable<Row> expired = Of(context).Where(row => EF.Property<long>(row, ExpiresAt) < nowMs);
        Guid[] ids = await expired.OrderBy(static row => EF.Property<long>(row, ExpiresAt))
            .Select(static row => EF.Property<Guid>(row, Id))
            .Take(MaxRemovedAtOnce)
            .ToArrayAsync(cancellation).ConfigureAwait(false);
        return ids.Length == 0
            ? 0
            : await expired.Where(row => Enumerable.Contains(ids, EF.Property<Guid>(row, Id))).ExecuteDeleteAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>Writes to the table, and rolls back. It avoids SaveChanges, which would run the application's interceptors.</summary>
    public static async Task ProbeAsync(DbContext context, Guid unusedId, CancellationToken cancellation)
    {
        IDbContextTransaction transaction = await context.Database.BeginTransactionAsync(cancellation).ConfigureAwait(false);
        await using (transaction.ConfigureAwait(false))
        {
            // Only the application knows the values of columns that its conventions have added.
            Task write = Of(context).EntityType.GetProperties().All(static column => column.Name is Id or ExpiresAt)
                ? context.Database.ExecuteSqlRawAsync(InsertOf(context, unusedId), cancellation)
                : Of(context).Where(row => EF.Property<Guid>(row, Id) == unusedId).ExecuteDeleteAsync(cancellation);
            await write.ConfigureAwait(false);
            await transaction.RollbackAsync(cancellation).ConfigureAwait(false);
        }
    }

    private static string InsertOf(DbContext context, Guid id)
    {
        IEntityType table = Of(context).EntityType;
        var sql = context.GetService<ISqlGenerationHelper>();
        string Column(string name) => sql.DelimitIdentifier(table.GetProperty(name).GetColumnName());
        string Literal(string name, object value) => table.GetProperty(name).GetRelationalTypeMapping().GenerateSqlLiteral(value);
        return $"INSERT INTO {sql.DelimitIdentifier(table.GetTableName()!, table.GetSchema())} ({Column(Id)}, {Column(ExpiresAt)}) "
            + $"VALUES ({Literal(Id, id)}, {Literal(ExpiresAt, 0L)})";
    }

    private static Func<DbContext, Guid, CancellationToken, Task<bool>> CompileLookup() => EF.CompileAsyncQuery(
        (DbContext context, Guid id, CancellationToken cancellation) => context.Set<Row>(Name).Any(row => EF.Property<Guid>(row, Id) == id));
}
