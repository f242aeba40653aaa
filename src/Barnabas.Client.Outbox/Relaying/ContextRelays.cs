using System.Collections.Concurrent;
using Barnabas.Client.Outbox.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Outbox.Relaying;

/// <summary>The relays of one type of context: one for each of its databases. Thread-safe.</summary>
internal sealed class ContextRelays(Type contextType, OutboxDatabase[] databases, Func<OutboxDatabase, RelayService> create, ILogger logger)
    : IHostedService, IDisposable
{
    private const int MaxWarnings = 10_000;

    private readonly Dictionary<string, RelayService> _relays = databases.ToDictionary(static database => database.Name, create);
    private readonly ConcurrentDictionary<string, bool> _warned = [];

    /// <summary>By the address of the database. Null until the host starts.</summary>
    private volatile ILookup<string, RelayWakeup>? _wakeups;

    /// <summary>Finds the relays of a context's database. Warns once if the context has relays, but none for that database.</summary>
    public static IEnumerable<RelayWakeup> WakeupsOf(IServiceProvider? services, DbContext context) =>
        (services?.GetService<IEnumerable<ContextRelays>>() ?? []).SelectMany(relays => relays.WakeupsOf(context));

    public RelayService Of(OutboxDatabase database) => _relays[database.Name];

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        List<(string Address, RelayWakeup Wakeup)> served = [];
        foreach (OutboxDatabase database in databases)
        {
            await Of(database).StartAsync(cancellationToken).ConfigureAwait(false);
            string address = await database.RunAsync(static context => Task.FromResult(DatabaseAddress.Of(context))).ConfigureAwait(false);
            served.Add((address, Of(database).Wakeup));
        }

        _wakeups = served.ToLookup(static relay => relay.Address, static relay => relay.Wakeup);
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.WhenAll(_relays.Values.Select(relay => relay.StopAsync(cancellationToken)));

    public void Dispose()
    {
        foreach (RelayService relay in _relays.Values)
        {
            relay.Dispose();
        }
    }

    private IEnumerable<RelayWakeup> WakeupsOf(DbContext context)
    {
        if (_wakeups is not { } wakeups)
        {
            return [];
        }

        string address = DatabaseAddress.Of(context);
        if (!wakeups.Contains(address) && contextType.IsInstanceOfType(context) && _warned.Count < MaxWarnings && _warned.TryAdd(address, true))
        {
            RelayLog.NotServed(logger, address, contextType.Name);
        }

        // One database may have several addresses, for example if an interceptor sets the connection string.
        return databases is [var only] ? [Of(only).Wakeup] : wakeups[address];
    }
}
