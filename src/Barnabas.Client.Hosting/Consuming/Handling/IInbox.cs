using Barnabas.Client.Consuming;

namespace Barnabas.Client.Hosting.Consuming.Handling;

/// <summary>Remembers which records a group has handled, together with what the handlers have changed. Thread-safe.</summary>
internal interface IInbox
{
    /// <summary>Runs the handler, unless the group has handled the record before.</summary>
    /// <param name="group">The service's group.</param>
    /// <param name="record">As it was in the application's topic.</param>
    /// <param name="services">Of the handler's scope.</param>
    /// <param name="handle">Runs the handler.</param>
    /// <param name="cancellation">The handler's token.</param>
    Task HandleOnceAsync(
        string group, ConsumerRecord<byte[]?, byte[]?> record, IServiceProvider services, Func<Task> handle, CancellationToken cancellation);
}
