using System.Diagnostics;
using System.Diagnostics.Metrics;
using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Consuming.Handling;
using Barnabas.Client.Outbox.Relaying;
using Barnabas.Client.Outbox.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;

namespace Barnabas.Client.Outbox.Inbox;

/// <summary>
/// Commits a handler's changes together with the note of its record. If two instances handle a record at once, the note's
/// primary key lets only one of them commit. Thread-safe.
/// </summary>
internal sealed class DatabaseInbox(Type contextType, TimeSpan retention) : IInbox
{
    /// <summary>Twice as long as a topic keeps its records by default.</summary>
    public static readonly TimeSpan DefaultRetention = TimeSpan.FromDays(14);

    private static readonly Counter<long> Duplicates = new Meter("Barnabas.Client.Outbox").CreateCounter<long>(
        "barnabas.inbox.duplicate.messages", "{message}", "Records that had been handled before.");

    public async Task HandleOnceAsync(
        string group, ConsumerRecord<byte[]?, byte[]?> record, IServiceProvider services, Func<Task> handle, CancellationToken cancellation)
    {
        var context = (DbContext)services.GetRequiredService(contextType);
        Guid id = NoteId.Of(group, record);
        TimeProvider time = services.GetService<TimeProvider>() ?? TimeProvider.System;
        bool isNew;
        try
        {
            isNew = await WithoutRetriesAsync(context, () => TryCommitAsync(context, id, time, handle, cancellation)).ConfigureAwait(false);
        }
        catch (Exception) when (!cancellation.IsCancellationRequested)
        {
            // Nothing of this attempt may be saved later, for example by a filter.
            context.ChangeTracker.Clear();

            // Another instance may have been faster, or only the response to the commit was lost.
            if (!await WithoutRetriesAsync(context, () => NoteTable.HasAsync(context, id, cancellation)).ConfigureAwait(false))
            {
                throw;
            }

            isNew = false;
        }

        if (!isNew)
        {
            Duplicates.Add(1, new TagList { { "messaging.consumer.group.name", group }, { "messaging.destination.name", record.Topic } });
        }
        else if (RecordTable.IsUsedBy(context))
        {
            foreach (RelayWakeup wakeup in ContextRelays.WakeupsOf(services, context))
            {
                wakeup.Signal();
            }
        }
    }

    /// <summary>A context that retries refuses transactions outside a strategy. The service retries instead, with a new scope.</summary>
    private static Task<bool> WithoutRetriesAsync(DbContext context, Func<Task<bool>> operation) =>
        context.Database.CreateExecutionStrategy().RetriesOnFailure ? new SingleAttempt(context).ExecuteAsync(operation) : operation();

    /// <summary>Returns false if the record has a note.</summary>
    private async Task<bool> TryCommitAsync(DbContext context, Guid id, TimeProvider time, Func<Task> handle, CancellationToken cancellation)
    {
        IDbContextTransaction transaction = await context.Database.BeginTransactionAsync(cancellation).ConfigureAwait(false);
        await using (transaction.ConfigureAwait(false))
        {
            if (await NoteTable.HasAsync(context, id, cancellation).ConfigureAwait(false))
            {
                return false;
            }

            await handle().ConfigureAwait(false);

            // A handler may return early because its token is cancelled.
            cancellation.ThrowIfCancellationRequested();
            if (context.Database.CurrentTransaction != transaction)
            {
                throw new InvalidOperationException("The handler has ended the inbox's transaction. Return to commit it, or throw to roll it back.");
            }

            // The note comes last. If the handler has caught an error that aborted the transaction, this fails, whereas
            // PostgreSQL would answer the commit with a silent rollback.
            NoteTable.Add(context, id, time.GetUtcNow().ToUnixTimeMilliseconds() + (long)retention.TotalMilliseconds);
            context.Database.AutoSavepointsEnabled = false;
            await context.SaveChangesAsync(cancellation).ConfigureAwait(false);
            await transaction.CommitAsync(cancellation).ConfigureAwait(false);
            return true;
        }
    }

    private sealed class SingleAttempt(DbContext context) : ExecutionStrategy(context, maxRetryCount: 0, TimeSpan.Zero)
    {
        protected override bool ShouldRetryOn(Exception exception) => false;
    }
}
