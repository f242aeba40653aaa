using Barnabas.Client.Consuming;

namespace Barnabas.Client.Hosting.Consuming.Handling;

/// <summary>Remembers which records a group has handled, together with what the handlers have changed. Thread-safe.</summary>
internal interface IInbox
{
    /// <summary>How long the inbox may take after a failure to find out whether its database is down.</summary>
    static readonly TimeSpan MaxProbeTime = TimeSpan.FromSeconds(5);

    /// <exception cref="Polling.OutageException">The inbox of this scope's database cannot be used.</exception>
    Task CheckAsync(IServiceProvider services);

    /// <summary>Runs a service's filters, which in turn call <see cref="HandleOnceAsync"/>.</summary>
    Task RunFiltersAsync(Func<Task> filters, CancellationToken cancellation);

    /// <summary>Runs the handler, unless the group has handled the record before.</summary>
    /// <param name="group">The service's group.</param>
    /// <param name="record">As it was in the application's topic.</param>
    /// <param name="typeHeader">The header that names a record's type, if the service has chosen one.</param>
    /// <param name="services">Of the handler's scope.</param>
    /// <param name="handle">Runs the handler.</param>
    /// <param name="cancellation">The handler's token.</param>
    /// <exception cref="Polling.OutageException">The attempt has failed because of the database.</exception>
    Task HandleOnceAsync(
        string group,
        ConsumerRecord<byte[]?, byte[]?> record,
        string? typeHeader,
        IServiceProvider services,
        Func<Task> handle,
        CancellationToken cancellation);
}
