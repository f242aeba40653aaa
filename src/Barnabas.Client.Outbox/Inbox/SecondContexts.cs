using System.Collections.Concurrent;
using Barnabas.Client.Outbox.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Outbox.Inbox;

/// <summary>
/// The further instances of the inbox's context that one attempt creates, for example through
/// <c>AddScoped&lt;IShopDb, ShopDb&gt;()</c>. Their changes are not part of the inbox's transaction. Thread-safe.
/// </summary>
internal sealed partial class SecondContexts
{
    private static readonly AsyncLocal<SecondContexts?> OfAttempt = new();

    private readonly ConcurrentQueue<DbContext> _created = [];

    static SecondContexts() => ContextEvents.Subscribe<ContextInitializedEventData>(
        CoreEventId.ContextInitialized, static created => OfAttempt.Value?.Add(created.Context));

    public static SecondContexts? Current => OfAttempt.Value;

    /// <summary>The inbox's own context, once the record has its note.</summary>
    public DbContext? Committed { get; set; }

    /// <summary>Background work that a handler has started inherits the attempt, and must not fill it for ever.</summary>
    private bool IsFull => _created.Count >= 100;

    /// <summary>Lasts until the calling asynchronous method returns.</summary>
    public static SecondContexts Begin() => OfAttempt.Value = new SecondContexts();

    /// <exception cref="InvalidOperationException">A second context has unsaved changes.</exception>
    public void RequireSaved(DbContext own)
    {
        if (UnsavedBeside(own).Any())
        {
            throw new InvalidOperationException(Describe(own));
        }
    }

    /// <summary>A filter may save a second context after the inbox has committed. If none did, a failure would lose the changes.</summary>
    public async Task SaveLateAsync(CancellationToken cancellation)
    {
        foreach (DbContext other in Committed is { } own ? UnsavedBeside(own) : [])
        {
            LogSavedLate(other.GetService<ILoggerFactory>().CreateLogger("Barnabas.Client.Outbox"), Describe(other));
            await other.SaveChangesAsync(cancellation).ConfigureAwait(false);
        }
    }

    private static string Describe(DbContext context)
    {
        string name = context.GetType().Name;
        return $"The handler has left changes in a second instance of {name}, outside the inbox's transaction. If the handler takes an "
            + $"interface, register it with AddScoped<TInterface>(services => services.GetRequiredService<{name}>()).";
    }

    private static bool HasChanges(DbContext context)
    {
        try
        {
            // A context from a pool may belong to somebody else by now.
            return context.ContextId.Lease == 0 && context.ChangeTracker.HasChanges();
        }
        catch (ObjectDisposedException)
        {
            // The handler has discarded this context itself.
            return false;
        }
    }

    private void Add(DbContext context)
    {
        if (!IsFull)
        {
            _created.Enqueue(context);
        }
    }

    private IEnumerable<DbContext> UnsavedBeside(DbContext own) =>
        _created.Where(other => other != own && other.GetType() == own.GetType() && HasChanges(other));

    [LoggerMessage(23, LogLevel.Error, "{Mistake} The inbox saves these changes separately, so a crash can lose them.")]
    private static partial void LogSavedLate(ILogger logger, string mistake);
}
