using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;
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

    public static Task<int> RemoveExpiredAsync(DbContext context, long nowMs, CancellationToken cancellation) => Of(context)
        .Where(row => EF.Property<long>(row, ExpiresAt) < nowMs)
        .OrderBy(static row => EF.Property<long>(row, ExpiresAt))
        .Take(MaxRemovedAtOnce)
        .ExecuteDeleteAsync(cancellation);

    private static Func<DbContext, Guid, CancellationToken, Task<bool>> CompileLookup() => EF.CompileAsyncQuery(
        (DbContext context, Guid id, CancellationToken cancellation) => context.Set<Row>(Name).Any(row => EF.Property<Guid>(row, Id) == id));
}
