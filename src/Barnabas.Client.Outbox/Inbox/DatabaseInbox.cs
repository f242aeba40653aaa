using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Consuming.Handling;
using Barnabas.Client.Hosting.Consuming.Polling;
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

    /// <summary>The records whose last failure may have been the database's, and has not counted. The next one does.</summary>
    private readonly ConcurrentDictionary<RecordNotes, bool> _excused = [];
    private volatile bool _isDown;

    public Task CheckAsync(IServiceProvider services)
    {
        var context = (DbContext)services.GetRequiredService(contextType);
        TimeProvider time = services.GetService<TimeProvider>() ?? TimeProvider.System;
        return WithoutRetriesAsync(context, () => ProbeAsync(context, new RecordNotes(Guid.Empty, Typed: null, ByOffset: null), time));
    }

    public async Task RunFiltersAsync(Func<Task> filters, CancellationToken cancellation)
    {
        var others = SecondContexts.Begin();
        await filters().ConfigureAwait(false);
        await others.SaveLateAsync(cancellation).ConfigureAwait(false);
    }

    public async Task HandleOnceAsync(
        string group,
        ConsumerRecord<byte[]?, byte[]?> record,
        string? typeHeader,
        IServiceProvider services,
        Func<Task> handle,
        CancellationToken cancellation)
    {
        var context = (DbContext)services.GetRequiredService(contextType);

        // Later on, these two would be taken for an outage.
        cancellation.ThrowIfCancellationRequested();
        if (context.Database.CurrentTransaction is not null || System.Transactions.Transaction.Current is not null)
        {
            throw new InvalidOperationException("A filter has begun a transaction. Remove it, because the inbox begins its own.");
        }

        TimeProvider time = services.GetService<TimeProvider>() ?? TimeProvider.System;
        SecondContexts? ofFilters = SecondContexts.Current;
        Func<Task> work = ofFilters is null ? () => HandleInOneContextAsync(context, handle) : handle;
        bool isNew = await TryCommitAsync(context, RecordNotes.Of(group, record, typeHeader), time, work, cancellation).ConfigureAwait(false);
        ofFilters?.Committed = isNew ? context : null;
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
    private static Task<T> WithoutRetriesAsync<T>(DbContext context, Func<Task<T>> operation) =>
        context.Database.CreateExecutionStrategy().RetriesOnFailure ? new SingleAttempt(context).ExecuteAsync(operation) : operation();

    private static async Task HandleInOneContextAsync(DbContext context, Func<Task> handle)
    {
        var others = SecondContexts.Begin();
        await handle().ConfigureAwait(false);
        others.RequireSaved(context);
    }

    /// <summary>Returns false if the record is a duplicate.</summary>
    private async Task<bool> TryCommitAsync(DbContext context, RecordNotes notes, TimeProvider time, Func<Task> handle, CancellationToken cancellation)
    {
        var attempt = new InboxAttempt(
            context, notes, () => time.GetUtcNow().ToUnixTimeMilliseconds() + (long)retention.TotalMilliseconds, cancellation);
        bool wasDown = _isDown;
        bool wasExcused = _excused.TryRemove(notes, out _);
        try
        {
            bool isNew = await WithoutRetriesAsync(context, () => attempt.TryCommitAsync(handle)).ConfigureAwait(false);
            _isDown = false;
            return isNew;
        }
        catch (Exception failure)
        {
            // Nothing of this attempt may be saved later, for example by a filter.
            context.ChangeTracker.Clear();
            Guid[] before = attempt.Missing ?? throw Outage(failure);
            Guid[] missing = await WithoutRetriesAsync(context, () => ProbeAsync(context, notes, time)).ConfigureAwait(false);
            if (missing.Length == 0)
            {
                // Another instance was faster, or only the response to the commit was lost.
                return false;
            }

            // The database works now, but an outage may have ended between the failure and the probe.
            if (!wasExcused && (wasDown || attempt.WasDisturbed || missing.Length < before.Length))
            {
                _excused[notes] = true;
                throw new OutageException($"The transaction of {contextType.Name} was disturbed, and is repeated once: {failure.Message}", failure);
            }

            throw;
        }
    }

    /// <summary>Returns the record's missing notes. It has its own time limit, because the handler's may have expired.</summary>
    /// <exception cref="OutageException">The table cannot be read or written.</exception>
    private async Task<Guid[]> ProbeAsync(DbContext context, RecordNotes notes, TimeProvider time)
    {
        using var limit = new CancellationTokenSource(IInbox.MaxProbeTime, time);
        try
        {
            Guid[] missing = await notes.FindMissingAsync(context, limit.Token).ConfigureAwait(false);
            if (missing.Length == 0 || await notes.HasTypedAsync(context, limit.Token).ConfigureAwait(false))
            {
                return [];
            }

            await NoteTable.ProbeAsync(context, Guid.CreateVersion7(time.GetUtcNow()), limit.Token).ConfigureAwait(false);
            _isDown = false;
            return missing;
        }
        catch (Exception failure)
        {
            throw Outage(failure);
        }
    }

    private OutageException Outage(Exception cause)
    {
        _isDown = true;
        return new OutageException($"The table kafka_inbox of {contextType.Name} cannot be used, so records wait: {cause.Message}", cause);
    }

    private sealed class SingleAttempt(DbContext context) : ExecutionStrategy(context, maxRetryCount: 0, TimeSpan.Zero)
    {
        protected override bool ShouldRetryOn(Exception exception) => false;
    }
}
