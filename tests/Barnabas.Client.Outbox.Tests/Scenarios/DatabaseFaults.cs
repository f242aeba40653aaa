using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace Barnabas.Client.Outbox.Tests.Scenarios;

/// <summary>Delays or fails the updates and deletes of one instance.</summary>
public sealed class DatabaseFaults : DbCommandInterceptor
{
    /// <summary>Runs before each statement, with its text.</summary>
    public Func<string, Task> Before { get; set; } = static _ => Task.CompletedTask;

    public override async ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
        DbCommand command, CommandEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default)
    {
        await Before(command.CommandText);
        return result;
    }
}
