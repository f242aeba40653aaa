using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;

namespace Barnabas.Client.Outbox.Tests.Scenarios;

/// <summary>Closes the connection at one step of an attempt: before a statement, or before or after the commit.</summary>
public sealed class ConnectionBreaker : DbCommandInterceptor, IDbTransactionInterceptor
{
    private readonly AsyncLocal<bool> _isWatched = new();

    /// <summary>The steps that succeed before the break. Negative once the connection was broken.</summary>
    public int StepsLeft { get; set; } = -1;

    /// <summary>Counts the steps of the calling asynchronous method, and not those of the relay.</summary>
    public void Watch() => _isWatched.Value = true;

    public override ValueTask<InterceptionResult<DbDataReader>> ReaderExecutingAsync(
        DbCommand command, CommandEventData eventData, InterceptionResult<DbDataReader> result, CancellationToken cancellationToken = default)
    {
        Step(command.Connection);
        return ValueTask.FromResult(result);
    }

    public ValueTask<InterceptionResult> TransactionCommittingAsync(
        DbTransaction transaction, TransactionEventData eventData, InterceptionResult result, CancellationToken cancellationToken = default)
    {
        Step(transaction.Connection);
        return ValueTask.FromResult(result);
    }

    public Task TransactionCommittedAsync(DbTransaction transaction, TransactionEndEventData eventData, CancellationToken cancellationToken = default)
    {
        Step(connection: null);
        return Task.CompletedTask;
    }

    private void Step(DbConnection? connection)
    {
        if (_isWatched.Value && StepsLeft-- == 0)
        {
            connection?.Close();
            throw new BrokenException();
        }
    }

    /// <summary>Retries after a break, as <c>EnableRetryOnFailure</c> does. SQLite has no such strategy.</summary>
    public sealed class RetriesFactory(ExecutionStrategyDependencies dependencies) : IExecutionStrategyFactory
    {
        public IExecutionStrategy Create() => new Retries(dependencies);
    }

    private sealed class Retries(ExecutionStrategyDependencies dependencies) : ExecutionStrategy(dependencies, maxRetryCount: 3, TimeSpan.Zero)
    {
        protected override bool ShouldRetryOn(Exception exception) => exception is BrokenException;
    }

    private sealed class BrokenException() : DbException("The connection is broken.");
}
