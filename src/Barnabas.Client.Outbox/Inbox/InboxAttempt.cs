using System.Data;
using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;

namespace Barnabas.Client.Outbox.Inbox;

/// <summary>One transaction with a handler's changes and the notes of its record. Used once.</summary>
internal sealed class InboxAttempt(DbContext context, RecordNotes notes, Func<long> expiresAtMs, CancellationToken cancellation)
{
    /// <summary>An interceptor may add rows after each save, such as the events of the rows that have just got their ids.</summary>
    private const int MaxSaves = 20;

    private bool _isSaving;

    /// <summary>The notes that the attempt was to add. Null until the lookup, which precedes the handler, has succeeded.</summary>
    public Guid[]? Missing { get; private set; }

    /// <summary>Whether the failure looks like the database's, such as a lost connection.</summary>
    public bool WasDisturbed { get; private set; }

    /// <summary>Returns false if the record is a duplicate.</summary>
    public async Task<bool> TryCommitAsync(Func<Task> handle)
    {
        IDbContextTransaction transaction = await context.Database.BeginTransactionAsync(cancellation).ConfigureAwait(false);
        await using (transaction.ConfigureAwait(false))
        {
            Missing = await notes.FindMissingAsync(context, cancellation).ConfigureAwait(false);
            if (Missing.Length == 0)
            {
                return false;
            }

            try
            {
                await handle().ConfigureAwait(false);

                // A handler may return early because its token is cancelled.
                cancellation.ThrowIfCancellationRequested();
                if (context.Database.CurrentTransaction != transaction)
                {
                    throw new InvalidOperationException("The handler has ended the inbox's transaction. Return to commit it, or throw to roll it back.");
                }

                await SaveAllAsync(Missing).ConfigureAwait(false);
                await transaction.CommitAsync(cancellation).ConfigureAwait(false);
                return true;
            }
            catch (Exception failure)
            {
                bool isBroken = context.Database.CurrentTransaction == transaction
                    && context.Database.GetDbConnection().State is ConnectionState.Closed or ConnectionState.Broken;
                WasDisturbed = isBroken || IsTransient(failure) || (_isSaving && cancellation.IsCancellationRequested);
                throw;
            }
        }
    }

    private static bool IsTransient(Exception? failure) =>
        failure is DbException { IsTransient: true } || (failure is not null && IsTransient(failure.InnerException));

    /// <summary>
    /// The notes come after the handler. If the handler has caught an error that aborted the transaction, saving them fails,
    /// whereas PostgreSQL would answer the commit with a silent rollback.
    /// </summary>
    private async Task SaveAllAsync(Guid[] ids)
    {
        _isSaving = true;
        long expiry = expiresAtMs();
        Array.ForEach(ids, id => NoteTable.Add(context, id, expiry));
        context.Database.AutoSavepointsEnabled = false;
        for (int saves = 0; saves < MaxSaves; saves++)
        {
            await context.SaveChangesAsync(cancellation).ConfigureAwait(false);
            if (!context.ChangeTracker.HasChanges())
            {
                return;
            }
        }

        throw new InvalidOperationException($"{context.GetType().Name} still has changes after {MaxSaves} saves, so nothing was committed. "
            + "Check for an interceptor or an override of SaveChanges that makes new changes after every save.");
    }
}
