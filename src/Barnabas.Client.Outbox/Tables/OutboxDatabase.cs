using System.Diagnostics;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace Barnabas.Client.Outbox.Tables;

/// <summary>Runs each operation on a context of its own, so that the relay holds no connection and no lock between statements. Thread-safe.</summary>
internal sealed class OutboxDatabase(IServiceScopeFactory scopes, Type contextType)
{
    public string Name => contextType.Name;

    public async Task<T> RunAsync<T>(Func<DbContext, Task<T>> operation)
    {
        // Drivers begin a trace for each statement that has no parent. Under one that is not sampled, polls leave no traces.
        using Activity? unsampled = Activity.Current is null ? new Activity("kafka_outbox").Start() : null;
        AsyncServiceScope scope = scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            return await operation((DbContext)scope.ServiceProvider.GetRequiredService(contextType)).ConfigureAwait(false);
        }
    }
}
