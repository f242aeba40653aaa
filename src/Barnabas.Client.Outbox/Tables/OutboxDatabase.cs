using System.Diagnostics;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace Barnabas.Client.Outbox.Tables;

/// <summary>Runs each operation on a context of its own, so that the relay holds no connection and no lock between statements. Thread-safe.</summary>
internal sealed class OutboxDatabase(IServiceScopeFactory scopes, Type contextType)
{
    /// <summary>Null for the database that a new scope has by itself.</summary>
    public (string Name, Action<IServiceProvider, string> Select)? Tenant { get; init; }

    public string Name => Tenant is { } tenant ? $"{contextType.Name}/{tenant.Name}" : contextType.Name;

    public Task<T> RunAsync<T>(Func<DbContext, Task<T>> operation) => RunAsync((_, context) => operation(context));

    public async Task<T> RunAsync<T>(Func<IServiceProvider, DbContext, Task<T>> operation)
    {
        // Drivers begin a trace for each statement that has no parent. Under one that is not sampled, polls leave no traces.
        using Activity? unsampled = Activity.Current is null ? new Activity("kafka_outbox").Start() : null;
        QuietStatements.Begin();
        AsyncServiceScope scope = scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            Tenant?.Select(scope.ServiceProvider, Tenant.Value.Name);
            return await operation(scope.ServiceProvider, (DbContext)scope.ServiceProvider.GetRequiredService(contextType)).ConfigureAwait(false);
        }
    }
}
