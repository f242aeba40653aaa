using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Barnabas.Client.Errors;
using Barnabas.Client.Records;
using Barnabas.Protocol.Errors;
using Microsoft.EntityFrameworkCore;
using Row = System.Collections.Generic.Dictionary<string, object?>;

namespace Barnabas.Client.Outbox.Tables;

/// <summary>
/// The table of records that wait to be sent. There is no cursor: every read starts at the lowest id, and sent rows are deleted by their ids, so a transaction
/// that commits after one with higher ids is never skipped. Rows are property bags, which keeps our types out of the application's migrations, compiled models
/// and proxies. Stateless.
/// </summary>
internal static class RecordTable
{
    private const string Name = "kafka_outbox";
    private const string Id = "id", Topic = "topic", Partition = "record_partition", Timestamp = "record_timestamp", Key = "record_key", Value = "record_value";
    private const string Headers = "record_headers", KeyHash = "key_hash", AddedAt = "added_at", Code = "error_code", Error = "error";
    private const int MaxTopicLength = 249, MaxErrorLength = 1000;

    /// <summary>The <see cref="KeyHash"/> of records with neither key nor partition, which have no order to keep.</summary>
    public const long Unordered = 0;

    /// <summary>
    /// Begins the <see cref="Error"/> of rows that wait for their partition. Their <see cref="Code"/> stays 0, because
    /// operators delete rows with any other, and the relays of earlier releases would never send them.
    /// </summary>
    private const string Held = "Waits until ";

    private const long MaxBatchBytes = 4 << 20;

    public static void Map(ModelBuilder model) => model.SharedTypeEntity<Row>(Name, static table =>
    {
        table.ToTable(Name);
        table.IndexerProperty<long>(Id).ValueGeneratedOnAdd();
        table.IndexerProperty<string>(Topic).HasMaxLength(MaxTopicLength).IsRequired();
        table.IndexerProperty<int?>(Partition);
        table.IndexerProperty<long>(Timestamp);
        table.IndexerProperty<byte[]?>(Key);
        table.IndexerProperty<byte[]?>(Value);
        table.IndexerProperty<byte[]>(Headers).IsRequired();
        table.IndexerProperty<long>(KeyHash);
        table.IndexerProperty<long>(AddedAt);
        table.IndexerProperty<int>(Code);
        table.IndexerProperty<string?>(Error).HasMaxLength(MaxErrorLength);
        table.HasKey(Id);
        table.HasIndex(Code);
    });

    /// <exception cref="InvalidOperationException">The model has no outbox.</exception>
    public static DbSet<Row> Of(DbContext context) => context.Model.FindEntityType(Name) is not null
        ? context.Set<Row>(Name)
        : throw new InvalidOperationException($"The model of {context.GetType().Name} has no outbox: call modelBuilder.AddKafkaOutbox() in OnModelCreating.");

    public static Row Add(DbContext context, ProducerRecord<byte[]?, byte[]?> record, SchemaNotes notes, long nowMs)
    {
        if (record.Topic is not { Length: > 0 and <= MaxTopicLength } || !record.Topic.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-'))
        {
            throw new KafkaException(
                ErrorCode.InvalidTopicException, $"'{record.Topic}' is not a topic name: use 1 to {MaxTopicLength} ASCII letters, digits, '.', '_' and '-'.");
        }

        var entry = Of(context).Add(new()
        {
            [Topic] = record.Topic,
            [Partition] = record.Partition,
            [Timestamp] = record.Timestamp,
            [Key] = record.Key,
            [Value] = record.Value,
            [Headers] = notes.Before(OutboxRow.Encode(record.Headers)),
            [KeyHash] = HashOf(record),
            [AddedAt] = nowMs,
            [Code] = 0,
            [Error] = null,
        });
        if (!entry.Property(Id).IsTemporary)
        {
            // Hi/Lo gives each process a block of ids, so a later record could get a lower id.
            entry.State = EntityState.Detached;
            throw new InvalidOperationException($"The database must generate the ids of {Name}, or records would lose their order. If the model uses Hi/Lo, "
                + $"exempt this table: modelBuilder.Entity(\"{Name}\").Property(\"{Id}\").UseIdentityColumn().");
        }

        return entry.Entity;
    }

    /// <summary>Whether the next save would insert the row.</summary>
    public static bool IsAdded(DbContext context, Row row) => Of(context).Entry(row).State == EntityState.Added;

    /// <summary>A saved row stays added until its changes are accepted, but already has its id.</summary>
    public static bool IsUnsaved(DbContext context, Row row) => IsAdded(context, row) && Of(context).Entry(row).Property(Id).IsTemporary;

    /// <summary>Reads the next records by id, leaving out held and refused ones, and the keys of the latter.</summary>
    public static async Task<List<OutboxRow>> ReadAsync(DbContext context, RowFilter filter, int count, CancellationToken cancellation)
    {
        // The lower bound excludes nothing, but a closed range keeps a database without statistics from scanning the table.
        IQueryable<Row> rows = Sendable(context, filter);
        return await LastOfBatchAsync(rows, count, cancellation).ConfigureAwait(false) is { } last
            ? await LoadAsync(First(rows.Where(row => EF.Property<long>(row, Id) > long.MinValue && EF.Property<long>(row, Id) <= last), count), cancellation)
                .ConfigureAwait(false)
            : [];
    }

    public static Task<List<OutboxRow>> ReadAsync(DbContext context, long[] ids, CancellationToken cancellation) =>
        LoadAsync(Of(context).Where(row => Enumerable.Contains(ids, EF.Property<long>(row, Id))), cancellation);

    /// <summary>Reads the places of the next records, without their keys and values.</summary>
    public static async Task<List<(long Id, SavePlace Place)>> ReadPlacesAsync(
        DbContext context, RowFilter filter, int count, CancellationToken cancellation)
    {
        var rows = First(Sendable(context, filter), count)
            .Select(static row => new { Id = EF.Property<long>(row, Id), Headers = EF.Property<byte[]>(row, Headers) });
        return (await rows.ToListAsync(cancellation).ConfigureAwait(false)).ConvertAll(static row => (row.Id, OutboxRow.PlaceOf(row.Id, row.Headers)));
    }

    /// <summary>Takes rows out of the reads until their partition is released.</summary>
    public static Task<int> HoldAsync(DbContext context, long[] ids, TopicPartition partition, string holder, CancellationToken cancellation) =>
        MarkAsync(WhileHeld(context, holder).Where(row => Enumerable.Contains(ids, EF.Property<long>(row, Id))), 0, MarkOf(partition), cancellation);

    /// <summary>Returns all held rows to the reads, except those of some partitions. Writes nothing if there are none.</summary>
    public static async Task<int> ReleaseAsync(DbContext context, IEnumerable<TopicPartition> except, string holder, CancellationToken cancellation)
    {
        string[] kept = [.. except.Select(MarkOf)];
        IQueryable<Row> rows = WhileHeld(context, holder)
            .Where(row => EF.Property<int>(row, Code) == 0 && EF.Property<string>(row, Error).StartsWith(Held))
            .Where(row => !Enumerable.Contains(kept, EF.Property<string>(row, Error)));
        return await rows.AnyAsync(cancellation).ConfigureAwait(false) ? await MarkAsync(rows, 0, null, cancellation).ConfigureAwait(false) : 0;
    }

    /// <summary>Deletes nothing if the lease is lost: the next relay may have begun to repeat these rows, and must repeat them all.</summary>
    public static Task<int> DeleteAsync(DbContext context, long[] ids, string holder, CancellationToken cancellation) =>
        WhileHeld(context, holder).Where(row => Enumerable.Contains(ids, EF.Property<long>(row, Id))).ExecuteDeleteAsync(cancellation);

    public static Task<int> RefuseAsync(DbContext context, long id, ErrorCode code, string message, string holder, CancellationToken cancellation)
    {
        string error = message[..Math.Min(message.Length, MaxErrorLength)];
        return MarkAsync(WhileHeld(context, holder).Where(row => EF.Property<long>(row, Id) == id), (int)code, error, cancellation);
    }

    /// <summary>Stores a record whose key or value has got its schema's id.</summary>
    public static Task<int> ReplaceAsync(
        DbContext context, long id, ProducerRecord<byte[]?, byte[]?> record, SchemaNotes notes, string holder, CancellationToken cancellation)
    {
        byte[] headers = notes.Before(OutboxRow.Encode(record.Headers));
        long hash = HashOf(record);
        return WhileHeld(context, holder).Where(row => EF.Property<long>(row, Id) == id).ExecuteUpdateAsync(
            set => set.SetProperty(row => EF.Property<byte[]?>(row, Key), record.Key)
                .SetProperty(row => EF.Property<byte[]?>(row, Value), record.Value)
                .SetProperty(row => EF.Property<byte[]>(row, Headers), headers)
                .SetProperty(row => EF.Property<long>(row, KeyHash), hash),
            cancellation);
    }

    /// <summary>Counts the sendable rows of a topic, or all rows if it is null.</summary>
    public static Task<int> CountAsync(DbContext context, string? topic, CancellationToken cancellation) =>
        (topic is null ? Of(context) : Sendable(context, new RowFilter([], topic))).CountAsync(cancellation);

    /// <summary>Whether records were added to this context.</summary>
    public static bool IsUsedBy(DbContext context) => context.ChangeTracker.Entries<Row>().Any(static entry => entry.Metadata.Name == Name);

    public static Task<int> CountRefusedAsync(DbContext context, CancellationToken cancellation) => Refused(context).CountAsync(cancellation);

    /// <summary>When the first record that is not refused was added; null if there is none.</summary>
    public static Task<long?> OldestAsync(DbContext context, CancellationToken cancellation) => Of(context)
        .Where(static row => Math.Abs(EF.Property<int>(row, Code)) < 1)
        .OrderBy(static row => EF.Property<long>(row, Id))
        .Select(static row => (long?)EF.Property<long>(row, AddedAt))
        .FirstOrDefaultAsync(cancellation);

    private static string MarkOf(TopicPartition partition) => $"{Held}{partition} takes writes.";

    private static Task<int> MarkAsync(IQueryable<Row> rows, int code, string? error, CancellationToken cancellation) => rows.ExecuteUpdateAsync(
        set => set.SetProperty(row => EF.Property<int>(row, Code), code).SetProperty(row => EF.Property<string?>(row, Error), error), cancellation);

    /// <summary>A closed range makes a database use the index, unlike "not equal", even if it has no statistics.</summary>
    private static IQueryable<Row> Refused(DbContext context) =>
        Of(context).Where(static row => EF.Property<int>(row, Code) > 0 && EF.Property<int>(row, Code) <= int.MaxValue);

    private static IQueryable<Row> Sendable(DbContext context, RowFilter filter)
    {
        IQueryable<long> blocked = Refused(context).Select(static row => EF.Property<long>(row, KeyHash)).Where(static hash => hash != Unordered);

        // Without statistics, PostgreSQL expects few rows to pass a plain condition, and sorts the whole backlog for each batch.
        // It expects nearly all to pass "not equal", and then walks the primary key.
        IQueryable<Row> rows = Of(context).Where(row =>
            (EF.Property<int>(row, Code) == 0 && !blocked.Contains(EF.Property<long>(row, KeyHash))
                && !(EF.Property<string?>(row, Error) ?? "").StartsWith(Held) ? EF.Property<int>(row, Code) : 1) != 1);
        return filter switch
        {
            { Only: { } topic } => rows.Where(row => EF.Property<string>(row, Topic) == topic),
            { Except: { Length: > 0 } topics } => rows.Where(row => !Enumerable.Contains(topics, EF.Property<string>(row, Topic))),
            _ => rows,
        };
    }

    private static IQueryable<Row> WhileHeld(DbContext context, string holder)
    {
        IQueryable<Row> lease = LeaseTable.HeldBy(context, holder);
        return Of(context).Where(_ => lease.Any());
    }

    private static async Task<List<OutboxRow>> LoadAsync(IQueryable<Row> rows, CancellationToken cancellation)
    {
        IQueryable<OutboxRow> batch = rows.Select(static row => new OutboxRow(
            EF.Property<long>(row, Id),
            EF.Property<string>(row, Topic),
            EF.Property<int?>(row, Partition),
            EF.Property<long>(row, Timestamp),
            EF.Property<byte[]?>(row, Key),
            EF.Property<byte[]?>(row, Value),
            EF.Property<byte[]>(row, Headers),
            EF.Property<long>(row, KeyHash),
            EF.Property<long>(row, AddedAt)));
        return await batch.ToListAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>Reads only sizes, because a driver receives all rows of a query, even those that nobody takes.</summary>
    private static async Task<long?> LastOfBatchAsync(IQueryable<Row> rows, int count, CancellationToken cancellation)
    {
        var sizes = First(rows, count).Select(static row => new
        {
            Id = EF.Property<long>(row, Id),
            Key = EF.Property<byte[]?>(row, Key) == null ? 0 : EF.Property<byte[]>(row, Key).Length,
            Value = EF.Property<byte[]?>(row, Value) == null ? 0 : EF.Property<byte[]>(row, Value).Length,
            Headers = EF.Property<byte[]>(row, Headers).Length,
        });
        long? last = null;
        long bytes = 0;
        foreach (var row in await sizes.ToListAsync(cancellation).ConfigureAwait(false))
        {
            last = row.Id;
            bytes += (long)row.Key + row.Value + row.Headers;
            if (bytes >= MaxBatchBytes)
            {
                break;
            }
        }

        return last;
    }

    private static IQueryable<Row> First(IQueryable<Row> rows, int count) => rows.OrderBy(static row => EF.Property<long>(row, Id)).Take(count);

    /// <summary>Identifies the records whose order matters to each other: those of a topic with the same key, or without one, the same partition.</summary>
    private static long HashOf(ProducerRecord<byte[]?, byte[]?> record) => record is { Key: null, Partition: null }
        ? Unordered
        : BinaryPrimitives.ReadInt64BigEndian(
            SHA256.HashData([.. Encoding.UTF8.GetBytes($"{record.Topic}/{(record.Key is null ? record.Partition : null)}/"), .. record.Key ?? []])) | 1;
}
