using Microsoft.EntityFrameworkCore;
using Row = System.Collections.Generic.Dictionary<string, object?>;

namespace Barnabas.Client.Outbox.Tables;

/// <summary>The one row that says which relay is active. Every change is a single statement, so a relay that is paused holds no lock. Stateless.</summary>
internal static class LeaseTable
{
    private const string Name = "kafka_outbox_relay";
    private const string Id = "id", TransactionalId = "transactional_id", Holder = "holder", Heartbeat = "heartbeat";

    public static void Map(ModelBuilder model) => model.SharedTypeEntity<Row>(Name, static table =>
    {
        table.ToTable(Name);
        table.IndexerProperty<int>(Id).ValueGeneratedNever();
        table.IndexerProperty<string>(TransactionalId).HasMaxLength(255).IsRequired();
        table.IndexerProperty<string?>(Holder).HasMaxLength(400);
        table.IndexerProperty<long>(Heartbeat);
        table.HasKey(Id);
    });

    public static async Task<Lease> ReadOrCreateAsync(DbContext context, string transactionalId, CancellationToken cancellation)
    {
        if (await ReadAsync(context, cancellation).ConfigureAwait(false) is { } lease)
        {
            return lease;
        }

        try
        {
            context.Set<Row>(Name).Add(new() { [Id] = 1, [TransactionalId] = transactionalId, [Holder] = null, [Heartbeat] = 0L });
            await context.SaveChangesAsync(cancellation).ConfigureAwait(false);
            return new(transactionalId, null, 0);
        }
        catch (DbUpdateException)
        {
            if (await ReadAsync(context, cancellation).ConfigureAwait(false) is { } ofAnotherInstance)
            {
                return ofAnotherInstance;
            }

            throw;
        }
    }

    /// <summary>Takes the lease if it has not changed since it was read.</summary>
    public static Task<bool> TakeAsync(DbContext context, Lease seen, string holder, CancellationToken cancellation) =>
        UpdateAsync(context.Set<Row>(Name).Where(row => EF.Property<long>(row, Heartbeat) == seen.Heartbeat), holder, cancellation);

    /// <summary>Returns false if the lease is lost.</summary>
    public static Task<bool> RenewAsync(DbContext context, string holder, CancellationToken cancellation) =>
        UpdateAsync(HeldBy(context, holder), holder, cancellation);

    public static Task<bool> ReleaseAsync(DbContext context, string holder, CancellationToken cancellation) =>
        UpdateAsync(HeldBy(context, holder), null, cancellation);

    /// <summary>Returns false if the lease is lost. The heartbeat changes too, so that nobody takes over with the old id.</summary>
    public static async Task<bool> ChangeIdAsync(DbContext context, string holder, string transactionalId, CancellationToken cancellation) =>
        await HeldBy(context, holder).ExecuteUpdateAsync(
            set => set.SetProperty(row => EF.Property<string>(row, TransactionalId), transactionalId)
                .SetProperty(row => EF.Property<long>(row, Heartbeat), row => EF.Property<long>(row, Heartbeat) + 1),
            cancellation).ConfigureAwait(false) > 0;

    public static Task<bool> IsHeldAsync(DbContext context, string holder, CancellationToken cancellation) =>
        HeldBy(context, holder).AnyAsync(cancellation);

    public static IQueryable<Row> HeldBy(DbContext context, string holder) => context.Set<Row>(Name).Where(row => EF.Property<string>(row, Holder) == holder);

    private static Task<Lease?> ReadAsync(DbContext context, CancellationToken cancellation) => context.Set<Row>(Name)
        .Select(static row => new Lease(EF.Property<string>(row, TransactionalId), EF.Property<string?>(row, Holder), EF.Property<long>(row, Heartbeat)))
        .SingleOrDefaultAsync(cancellation);

    private static async Task<bool> UpdateAsync(IQueryable<Row> lease, string? holder, CancellationToken cancellation) => await lease.ExecuteUpdateAsync(
        set => set.SetProperty(row => EF.Property<string?>(row, Holder), holder)
            .SetProperty(row => EF.Property<long>(row, Heartbeat), row => EF.Property<long>(row, Heartbeat) + 1),
        cancellation).ConfigureAwait(false) > 0;
}
