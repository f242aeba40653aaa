using Barnabas.Client.Errors;
using Barnabas.Client.Outbox.Tables;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Outbox.Inbox;

/// <summary>Checks an inbox's context before any service starts, and removes expired notes while the host runs.</summary>
internal sealed partial class InboxCleaner(IServiceProvider services, Type contextType, TimeSpan retention, ILogger logger)
    : BackgroundService, IHostedLifecycleService
{
    private static readonly TimeSpan MaxInterval = TimeSpan.FromMinutes(5);

    private readonly OutboxDatabase[] _databases = DatabaseList.Of(services, contextType);
    private readonly TimeProvider _time = services.GetService<TimeProvider>() ?? TimeProvider.System;

    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        if (_databases is not [var database, ..])
        {
            return;
        }

        bool isScoped = await database.RunAsync((scope, context) =>
        {
            NoteTable.Of(context);
            return database.RunAsync(other => Task.FromResult(other != context && scope.GetService(contextType) == context));
        }).ConfigureAwait(false);
        if (!isScoped)
        {
            throw new ClientConfigurationException(
                $"UseInbox needs {contextType.Name} as a scoped service, so that a handler has the context of its record's transaction.");
        }
    }

    /// <summary>Another service may still have to create the table.</summary>
    public override Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => base.StartAsync(cancellationToken);

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(retention < MaxInterval ? retention : MaxInterval, _time);
        do
        {
            foreach (OutboxDatabase database in _databases)
            {
                await CleanAsync(database, stoppingToken).ConfigureAwait(false);
            }
        }
        while (await timer.WaitForNextTickAsync(stoppingToken).ConfigureAwait(false));
    }

    private async Task CleanAsync(OutboxDatabase database, CancellationToken stopping)
    {
        long now = _time.GetUtcNow().ToUnixTimeMilliseconds();
        try
        {
            int removed;
            do
            {
                removed = await database.RunAsync(context => NoteTable.RemoveExpiredAsync(context, now, stopping)).ConfigureAwait(false);
            }
            while (removed == NoteTable.MaxRemovedAtOnce);
        }
        catch (Exception failure)
        {
            stopping.ThrowIfCancellationRequested();
            NotRemoved(logger, failure, database.Name);
        }
    }

    [LoggerMessage(21, LogLevel.Warning, "The expired notes in kafka_inbox of {Database} could not be removed. That is tried again later.")]
    private static partial void NotRemoved(ILogger logger, Exception failure, string database);
}
