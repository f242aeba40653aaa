using System.Runtime.CompilerServices;
using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.Logging;
using Row = System.Collections.Generic.Dictionary<string, object?>;

namespace Barnabas.Client.Outbox.Tables;

/// <summary>
/// Checks that the records in a context's change tracker agree with its transactions, because a rollback leaves the tracker
/// as it was. Used like its context, by one thread at a time.
/// </summary>
internal sealed partial class PendingRecords
{
    private static readonly ConditionalWeakTable<DbContext, PendingRecords> All = [];

    private readonly List<Row> _rows = [];

    /// <summary>The transaction that added or last tried to save the rows. Null if there was none, or it has committed.</summary>
    private object? _transaction;

    /// <summary>The transaction that has taken over the rows of one that was rolled back.</summary>
    private object? _heir;

    static PendingRecords() => ContextEvents.Subscribe<TransactionEndEventData>(RelationalEventId.TransactionCommitted, OnCommitted);

    /// <summary>Adds a row by calling <paramref name="add"/>.</summary>
    /// <exception cref="InvalidOperationException">The row would be sent together with those of an attempt that was rolled back.</exception>
    public static void Add(DbContext context, Func<Row> add)
    {
        PendingRecords pending = All.GetOrCreateValue(context);
        object? current = TransactionOf(context);
        if (pending.HasRolledBackRows(context, current) || (current is not null && current.Equals(pending._heir)))
        {
            throw new InvalidOperationException(
                $"{context.GetType().Name} has outbox records of a transaction that was rolled back, which would be sent beside this one. "
                + "Begin each attempt with ChangeTracker.Clear(), or use a new context for each attempt.");
        }

        pending._rows.Add(add());
        pending.MoveTo(current);
        context.SavingChanges -= pending.OnSaving;
        context.SavingChanges += pending.OnSaving;
    }

    private static object? TransactionOf(DbContext context) =>
        (object?)context.Database.CurrentTransaction?.TransactionId ?? Transaction.Current;

    private static void OnCommitted(TransactionEndEventData commit)
    {
        if (commit.Context is not { } context || !All.TryGetValue(context, out PendingRecords? pending))
        {
            return;
        }

        pending._transaction = null;
        pending._rows.RemoveAll(row => !RecordTable.IsUnsaved(context, row));
        if (pending._rows.Count > 0)
        {
            ILogger logger = context.GetService<ILoggerFactory>().CreateLogger("Barnabas.Client.Outbox");
            LogUnsaved(logger, context.GetType().Name, pending._rows.Count);
        }
    }

    private bool HasRolledBackRows(DbContext context, object? current) =>
        _transaction?.Equals(current) == false && _rows.Exists(row => RecordTable.IsAdded(context, row));

    /// <summary>A retry that only saves again is right, so the save itself never fails.</summary>
    private void OnSaving(object? sender, SavingChangesEventArgs saving)
    {
        var context = (DbContext)sender!;
        _rows.RemoveAll(row => !RecordTable.IsAdded(context, row));
        if (_rows.Count > 0 && TransactionOf(context) is { } current && HasRolledBackRows(context, current))
        {
            _heir = current;
            MoveTo(current);
        }
    }

    private void MoveTo(object? current)
    {
        if (current is Transaction ambient && !ambient.Equals(_transaction))
        {
            ambient.TransactionCompleted += (_, end) =>
            {
                if (end.Transaction?.TransactionInformation.Status == TransactionStatus.Committed)
                {
                    _transaction = null;
                }
            };
        }

        _transaction = current;
    }

    [LoggerMessage(22, LogLevel.Warning, "A transaction of {Context} has committed without {Count} outbox records that were added but "
        + "not saved. They are not sent unless the context saves again. Call SaveChanges between AddAsync and the commit.")]
    private static partial void LogUnsaved(ILogger logger, string context, int count);
}
