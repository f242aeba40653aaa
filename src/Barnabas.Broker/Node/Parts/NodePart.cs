using Barnabas.Broker.Metrics;
using Barnabas.Broker.Publishing;
using Barnabas.Broker.Requests;

namespace Barnabas.Broker.Parts;

/// <summary>
/// One feature of a node, with its handlers, metadata subscribers, metrics and lifetime. Parts start in the order of their list and stop in reverse, so a part
/// may use those before it for as long as it lives.
/// </summary>
internal abstract class NodePart : IAsyncDisposable
{
    /// <summary>They receive each metadata change after the subscribers of earlier parts.</summary>
    public virtual IEnumerable<IMetadataPublisher> Subscribers => [];

    /// <summary>Called once for the broker's listeners, and once for the controller's, which keep only the APIs that Kafka's controllers have.</summary>
    public virtual IEnumerable<IApiHandler> HandlersFor(HandlerSite site) => [];

    /// <summary>The part's additions to Kafka's protocol. Called like <see cref="HandlersFor"/>.</summary>
    public virtual IEnumerable<TaggedQuery> QueriesFor(HandlerSite site) => [];

    /// <summary>Called when all parts exist and are subscribed.</summary>
    public virtual Task StartAsync(CancellationToken cancellation) => Task.CompletedTask;

    /// <summary>Called when all parts have started.</summary>
    public virtual void DeclareMetrics(Instruments instruments)
    {
    }

    /// <summary>The work of a clean shutdown, such as finishing requests or handing over leadership. The part is disposed right afterwards.</summary>
    public virtual Task StopAsync() => Task.CompletedTask;

    /// <summary>Cuts the node off from the outside, as a crash would. Called on all parts before the first is disposed.</summary>
    public virtual Task KillAsync() => Task.CompletedTask;

    /// <summary>Called after a stop, a kill or a failed start, even if this part has not started.</summary>
    public virtual ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
